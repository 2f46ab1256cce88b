using Divvy.Client.Storage;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>Counts the bytes of idempotency keys in one shard, so that they never take the space of other values.
/// Thread-safe.</summary>
/// <remarks>All records expire, so they are counted by the time of their expiry, and need no bookkeeping when the store
/// deletes them.</remarks>
/// <param name="limit">The shard's share of the limit.</param>
internal sealed class RecordBudget(long limit)
{
    private const long BucketMs = 10_000;

    /// <summary>The rate of a forecast is that of this many complete buckets.</summary>
    private const int RateBuckets = 6;

    private readonly Lock gate = new();
    private readonly SortedList<long, long> bytesByExpiry = [];
    private readonly (long Number, long Bytes)[] growth = new (long, long)[RateBuckets + 1];
    private long bytes;
    private long retentionMs;

    public long Limit => limit;

    public static bool Counts(StateKey key) =>
        ValueNames.Parse(key.Name) is ("", ValueKind.Request or ValueKind.Step or ValueKind.Body, _);

    /// <summary>The limit for a whole namespace; <see cref="long.MaxValue"/>: there is none.</summary>
    /// <param name="options">Can set the limit.</param>
    /// <param name="store">The namespace's store.</param>
    /// <param name="isDatabase">Whether a database keeps the values.</param>
    /// <param name="heapBytes">The memory that this process can use.</param>
    public static long LimitOf(EntityOptions options, ShardStoreOptions store, bool isDatabase, long heapBytes)
    {
        if (options.MaxIdempotencyBytes > 0)
            return options.MaxIdempotencyBytes;
        if (isDatabase && store.Loading == ValueLoading.OnDemand)
            return long.MaxValue;

        // One instance might own every shard, and a record that is not packed takes more than its counted size.
        if (isDatabase)
            return Math.Min(store.MaxBytes / 2, heapBytes / 8);

        // What the embedded store holds if its members have as much memory as this process (docs/guides/state.md).
        // It counts up to 1.5 times as much for a record as the owner does, so a third fills half of it.
        var embeddedBytes = Math.Max(8L << 20, (heapBytes - (192L << 20)) / 4);
        return Math.Min(store.MaxBytes / 2, embeddedBytes / 3);
    }

    public bool HasRoom(long nowMs) => BytesAt(nowMs) < limit;

    public long BytesAt(long nowMs)
    {
        lock (gate)
        {
            while (bytesByExpiry.Count > 0 && bytesByExpiry.GetKeyAtIndex(0) <= nowMs)
            {
                bytes -= bytesByExpiry.GetValueAtIndex(0);
                bytesByExpiry.RemoveAt(0);
            }

            return bytes;
        }
    }

    /// <summary>How long the space lasts at the rate of the last minute; null: records expire fast enough.</summary>
    public TimeSpan? Forecast(long nowMs) => Forecast(nowMs, limit);

    /// <summary>The same for another limit.</summary>
    public TimeSpan? Forecast(long nowMs, long maxBytes)
    {
        lock (gate)
        {
            if (BytesAt(nowMs) >= maxBytes)
                return TimeSpan.Zero;
            var recent = growth.Where(bucket => (nowMs / BucketMs) - bucket.Number is > 0 and <= RateBuckets);
            var bytesPerMs = (double)recent.Sum(bucket => bucket.Bytes) / (RateBuckets * BucketMs);
            if (bytesPerMs <= 0)
                return null;
            var leftMs = (maxBytes - bytes) / bytesPerMs;
            foreach (var (expiresMs, size) in bytesByExpiry)
            {
                if (expiresMs - nowMs > Math.Min(leftMs, retentionMs))
                    break;
                leftMs += size / bytesPerMs;
            }

            // After the retention, as much expires as is added.
            return leftMs < retentionMs ? TimeSpan.FromMilliseconds(leftMs) : null;
        }
    }

    /// <summary>Counts what an operation has added to the records, for the rate of the forecast.</summary>
    public void NoteGrowth(long nowMs, long size, TimeSpan retention)
    {
        var number = nowMs / BucketMs;
        lock (gate)
        {
            ref var bucket = ref growth[(ulong)number % (RateBuckets + 1)];
            if (bucket.Number != number)
                bucket = (number, 0);
            bucket.Bytes += size;
            retentionMs = (long)retention.TotalMilliseconds;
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
