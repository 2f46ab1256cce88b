namespace Divvy.Client.Storage;

/// <summary>The memory that the on-demand values of all shards of a namespace share. Thread-safe.</summary>
internal sealed class CacheBudget(long maxBytes)
{
    private long used;

    public long UsedBytes => Volatile.Read(ref used);

    /// <summary>Half is left for evicted values, because the garbage collector lets its heap about double.</summary>
    public bool IsExceeded => UsedBytes > maxBytes / 2;

    public void Add(long bytes) => Interlocked.Add(ref used, bytes);
}
