namespace Divvy.Core.HotKeys;

/// <summary>When a key counts as hot. See <see cref="HotKeyJudge"/>.</summary>
public sealed record HotKeyPolicy
{
    /// <summary>The minimum share of its shard's requests that a hot key has, with statistical confidence. Above 0 and
    /// below 1. Default: 0.1, at which caching the key relieves the shard noticeably.</summary>
    public double Share { get; init; } = 0.1;

    /// <summary>The minimum share of its shard's capacity that a hot key uses, if the capacity is known. Above 0, up to
    /// 1. Default: 0.1.</summary>
    public double CapacityShare { get; init; } = 0.1;

    /// <summary>The minimum requests per second of a hot key, if its shard's capacity is unknown. Above 0. Default: 10,
    /// matching the usual rule of JD's hotkey (20 within 2 seconds).</summary>
    public double PerSecond { get; init; } = 10;

    /// <summary>The minimum load of a hot key's shard, as a multiple of the mean. At least 1. Ignored if there is only
    /// one shard. Default: 1.1, because a balanced service varies by a tenth by chance.</summary>
    public double Imbalance { get; init; } = 1.1;

    /// <summary>The share of its capacity at which a shard counts as loaded, even if all others are too. Above 0, up to
    /// 1. Default: 0.5.</summary>
    public double BusyCapacityShare { get; init; } = 0.5;

    /// <summary>How many steps in a row a key must pass the tests to become hot. 1 to 100. Default 2.</summary>
    public int StepsToEnter { get; init; } = 2;

    /// <summary>How long a hot key must stay below half of the limits before it is not hot any more, in milliseconds. 0
    /// to 3,600,000. Default 10,000.</summary>
    public long HoldMs { get; init; } = 10_000;

    /// <summary>The maximum number of hot keys; those with the most requests are chosen. 1 to 10,000. Default:
    /// 64.</summary>
    public int MaxKeys { get; init; } = 64;

    /// <summary>Returns the validation errors. Empty if all values are valid.</summary>
    public IReadOnlyList<string> Validate()
    {
        var errors = new OptionErrors();
        errors.Check(Share, Share is > 0 and < 1, "above 0 and below 1");
        errors.Check(CapacityShare, CapacityShare is > 0 and <= 1, "above 0 and at most 1");
        errors.Check(PerSecond, double.IsFinite(PerSecond) && PerSecond > 0, "above 0");
        errors.Check(Imbalance, double.IsFinite(Imbalance) && Imbalance >= 1, "at least 1");
        errors.Check(BusyCapacityShare, BusyCapacityShare is > 0 and <= 1, "above 0 and at most 1");
        errors.InRange(StepsToEnter, 1, 100);
        errors.InRange(HoldMs, 0, 3_600_000);
        errors.InRange(MaxKeys, 1, 10_000);
        return errors;
    }
}
