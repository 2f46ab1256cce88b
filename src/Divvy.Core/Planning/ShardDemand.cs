namespace Divvy.Core.Planning;

/// <summary>The load on a shard.</summary>
/// <param name="Requests">Requests a second.</param>
/// <param name="Busy">The average number of requests in flight (busy seconds per second).</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ShardDemand(double Requests, double Busy)
{
    /// <summary>The size of its values, in mebibytes.</summary>
    internal double StoredMiB { get; init; }

    /// <summary>The load that the application has reported, in its own unit.</summary>
    internal double Reported { get; init; }

    public static ShardDemand operator +(ShardDemand left, ShardDemand right) =>
        new(left.Requests + right.Requests, left.Busy + right.Busy)
        {
            StoredMiB = left.StoredMiB + right.StoredMiB,
            Reported = left.Reported + right.Reported,
        };

    public static ShardDemand operator *(ShardDemand demand, double factor) =>
        new(demand.Requests * factor, demand.Busy * factor)
        {
            StoredMiB = demand.StoredMiB * factor,
            Reported = demand.Reported * factor,
        };

    /// <summary>The same as the operator.</summary>
    public ShardDemand Add(ShardDemand other) => this + other;

    /// <summary>The same as the operator.</summary>
    public ShardDemand Multiply(double factor) => this * factor;
}
