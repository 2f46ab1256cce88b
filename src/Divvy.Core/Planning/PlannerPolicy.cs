namespace Divvy.Core.Planning;

/// <summary>The shard placement settings of a namespace.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlannerPolicy
{
    /// <summary>The most standbys a shard may have.</summary>
    public const int MaxStandbys = 2;

    /// <summary>So many requests a second for each instance weigh as much as all its shards do when idle.</summary>
    internal const double IdleRequests = 10;

    /// <summary>The same for requests inside at a time.</summary>
    internal const double IdleBusy = 0.1;

    /// <summary>The same for stored values, in mebibytes.</summary>
    internal const double IdleStoredMiB = 32;

    /// <summary>The same for the load that the application reports.</summary>
    internal const double IdleReported = 1;

    /// <summary>How owners are chosen. Default: <see cref="PlacementStrategy.Balanced"/>.</summary>
    public PlacementStrategy Strategy { get; init; } = PlacementStrategy.Balanced;

    /// <summary>The number of standby instances per shard, 0 to <see cref="MaxStandbys"/>. Default: 0, because each
    /// costs memory.</summary>
    public int Standbys { get; init; }

    /// <summary>The maximum number of concurrent planned moves. At least 1. Takeovers and first assignments do not
    /// count, because those shards are unavailable. Default: 64, half of what one store transaction can hold.</summary>
    public int MaxMovesInFlight { get; init; } = 64;

    /// <summary>The maximum number of concurrent planned moves to or from one instance. At least 1. Default: 16, so
    /// that a drain overlaps its store round trips while the instance keeps serving most shards.</summary>
    public int MaxMovesPerInstance { get; init; } = 16;

    /// <summary>How far an instance's load can exceed its share with the balanced strategy, if loads are known. A
    /// settled cluster is not rebalanced below twice this value. 0.01 to 1. Default: 0.1.</summary>
    public double LoadTolerance { get; init; } = 0.1;

    /// <summary>The weight of the request rate in a shard's load, relative to <see cref="BusyWeight"/>. 0 or more.
    /// Default: 1.</summary>
    public double RequestWeight { get; init; } = 1;

    /// <summary>The weight of request processing time in a shard's load. 0 or more. Default: 1, so that a few expensive
    /// requests weigh as much as many cheap ones.</summary>
    public double BusyWeight { get; init; } = 1;

    /// <summary>How far an instance can exceed its share with consistent hashing. Above 0. Default: 0.25 (Mirrokni,
    /// Thorup, Zadimoghaddam, "Consistent Hashing with Bounded Loads").</summary>
    public double LoadBoundEpsilon { get; init; } = 0.25;

    /// <summary>The number of virtual nodes for an instance of average capacity with consistent hashing. 1 to 1000.
    /// Default: 100.</summary>
    public int VirtualNodes { get; init; } = 100;

    /// <summary>Checks that every value is within its range.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A value is outside its range.</exception>
    public void Validate()
    {
        var errors = new OptionErrors();
        errors.InRange(Standbys, 0, MaxStandbys);
        errors.Positive(MaxMovesInFlight);
        errors.Positive(MaxMovesPerInstance);
        errors.InRange(VirtualNodes, 1, 1000);
        errors.InRange(LoadTolerance, 0.01, 1);
        errors.Check(RequestWeight, RequestWeight >= 0 && double.IsFinite(RequestWeight), "0 or more");
        errors.Check(BusyWeight, BusyWeight >= 0 && double.IsFinite(RequestWeight + BusyWeight), "0 or more");
        errors.Check(LoadBoundEpsilon, LoadBoundEpsilon > 0 && double.IsFinite(LoadBoundEpsilon), "above 0");
        if (errors.Count > 0)
            throw new ArgumentOutOfRangeException(errors[0].Split(':')[0], string.Join(' ', errors));
    }
}
