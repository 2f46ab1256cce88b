using Divvy.Client.Storage;
using Divvy.Records;

namespace Divvy.Entities.Requests;

/// <summary>Counts the bytes of the request records in one shard, so that they never take the space of other values.
/// Thread-safe.</summary>
/// <remarks>All records expire, so they are counted by the time of their expiry, and need no bookkeeping when the store
/// deletes them.</remarks>
/// <param name="limit">The shard's share of the limit.</param>
internal sealed class RecordBudget(long limit)
{
    private const long BucketMs = 10_000;

    private readonly Lock gate = new();
    private readonly SortedDictionary<long, long> bytesByExpiry = [];
    private long bytes;

    public long Limit => limit;

    public static bool Counts(StateKey key) =>
        ValueNames.Parse(key.Name) is ("", ValueNames.Request or ValueNames.Step or ValueNames.Body, _);

    /// <summary>The limit for a whole namespace; <see cref="long.MaxValue"/>: there is none.</summary>
    public static long LimitOf(EntityOptions options, ShardStoreOptions store, bool isDatabase, long heapBytes)
    {
        if (options.MaxIdempotencyBytes > 0)
            return options.MaxIdempotencyBytes;
        if (isDatabase)
            return store.Loading == ValueLoading.OnDemand ? long.MaxValue : store.MaxBytes / 2;
        // What the embedded store holds if its members have as much memory as this process (docs/guides/state.md).
        var embeddedBytes = Math.Max(8L << 20, (heapBytes - (192L << 20)) / 4);
        return Math.Min(store.MaxBytes, embeddedBytes) / 2;
    }

    public bool HasRoom(long nowMs)
    {
        lock (gate)
        {
            while (bytesByExpiry.Count > 0 && bytesByExpiry.First() is var oldest && oldest.Key <= nowMs)
            {
                bytes -= oldest.Value;
                bytesByExpiry.Remove(oldest.Key);
            }

            return bytes < limit;
        }
    }

    /// <summary>Counts a value that was stored, or with a negative size one that was replaced or deleted.</summary>
    public void Add(long expiresMs, long size)
    {
        var bucket = expiresMs + BucketMs - (expiresMs % BucketMs);
        lock (gate)
        {
            bytesByExpiry[bucket] = bytesByExpiry.GetValueOrDefault(bucket) + size;
            bytes += size;
        }
    }
}
