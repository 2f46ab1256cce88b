namespace Divvy.Consensus.Mvcc;

/// <summary>What every member's store must agree on, because it decides results.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MvccOptions
{
    /// <summary>The minimum lease TTL in seconds; shorter ones are raised to it. etcd uses 1.5 election timeouts,
    /// rounded up to a second, because a shorter lease would expire at every leader change.</summary>
    public long MinLeaseTtlSeconds { get; init; } = 1;
}
