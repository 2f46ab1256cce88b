namespace Divvy.Client.Storage;

/// <summary>Counts the resident values of a namespace against <see cref="ShardStoreOptions.MaxBytes"/>. Thread-safe.
/// </summary>
/// <remarks>Each shard can always fill its share of that limit. But values are not spread evenly over a range, so a
/// part of a shard can hold far more than its share. Such a shard borrows the space that the namespace does not use.
/// </remarks>
/// <param name="options">Has the limit.</param>
/// <param name="openBytes">Returns the size of the shards that this instance serves.</param>
/// <param name="preloadedBytes">Returns the size of those that it has loaded in advance.</param>
internal sealed class ResidentBudget(ShardStoreOptions options, Func<long> openBytes, Func<long> preloadedBytes)
{
    /// <summary>The multiple of the limit that writes can reach: all of it is borrowed, the shares are filled
    /// afterwards, and both have a reserve.</summary>
    private const double ReachableFactor = 2.25;

    private long loadingBytes;

    /// <summary>How much of the limit the other instances take. Only a database needs it, because the servers' store
    /// has a limit of its own.</summary>
    public int OthersPercent { get; set; }

    public int OwnPercent => (int)Math.Min(100, Math.Round(100.0 * openBytes() / options.MaxBytes));

    /// <summary>The space that a shard can borrow. It is negative if the namespace is above its limit.</summary>
    public long FreeBytes => (options.MaxBytes / 100 * (100 - Math.Min(100, OthersPercent))) - openBytes();

    /// <summary>Whether the instance holds more than can have been written under this limit.</summary>
    public bool IsOverrun =>
        openBytes() + preloadedBytes() + Volatile.Read(ref loadingBytes) > ReachableFactor * options.MaxBytes;

    /// <summary>Counts the values of a load in progress. A negative size ends that.</summary>
    public void AddLoading(long bytes) => Interlocked.Add(ref loadingBytes, bytes);
}
