namespace Divvy.Core.Planning;

/// <summary>The load on a shard.</summary>
/// <param name="Requests">Requests a second.</param>
/// <param name="Busy">The average number of requests in flight (busy seconds per second).</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ShardDemand(double Requests, double Busy)
{
    public static ShardDemand operator +(ShardDemand left, ShardDemand right) =>
        new(left.Requests + right.Requests, left.Busy + right.Busy);

    public static ShardDemand operator *(ShardDemand demand, double factor) =>
        new(demand.Requests * factor, demand.Busy * factor);

    /// <summary>The same as the operator.</summary>
    public ShardDemand Add(ShardDemand other) => this + other;

    /// <summary>The same as the operator.</summary>
    public ShardDemand Multiply(double factor) => this * factor;
}
