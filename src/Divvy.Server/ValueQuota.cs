using Divvy.Client.Etcd;
using Divvy.Store;

namespace Divvy.Server;

/// <summary>Rejects new values before the embedded store runs out of memory or reaches its quota. At the quota the
/// store raises its NOSPACE alarm, which also blocks sessions, handoffs and the deletion of values until an operator
/// clears it. This limit needs no operator: writes resume when values are deleted. Thread-safe.</summary>
internal sealed class ValueQuota(EmbeddedStore store, IEtcdClient client, long limit)
{
    /// <summary>What a member needs regardless of its data: mostly the recent log and a log segment at start.</summary>
    private const long ReservedBytes = 192 << 20;

    /// <summary>The store, the owner's copy, and a snapshot from the leader or the log that is replayed at start, plus
    /// room for the garbage collector.</summary>
    private const int Copies = 4;

    private const long MinBytes = 8 << 20;

    /// <summary>The reserve is this fraction of the limit, so it ends well below the quota.</summary>
    private const int ReserveDivisor = 8;

    /// <summary>From this share of the limit on, the store is compacted whenever it has grown by
    /// <see cref="CompactEveryPercent"/>. So old versions do not make it look nearly full to an operator.</summary>
    private const int CompactFromPercent = 70;

    private const int CompactEveryPercent = 5;

    /// <summary>Of a higher limit, the history that servers leave between their usual compactions is a small part.
    /// </summary>
    private const long MaxLimitToCompactEarly = 256 << 20;

    /// <summary>The size after the last compaction.</summary>
    private long compactedBytes;

    /// <summary>The size of the store above which values are rejected.</summary>
    public static long LimitOf(long quotaBytes, long memoryBytes) =>
        Math.Min(quotaBytes / 4 * 3, Math.Max(MinBytes, (memoryBytes - ReservedBytes) / Copies));

    /// <summary>Whether there is room above the limit for the receipts of deletions, which expire.</summary>
    public bool HasReserve() => store.EstimatedBytes <= limit + (limit / ReserveDivisor);

    public async ValueTask<bool> HasRoomAsync()
    {
        var bytes = store.EstimatedBytes;
        if (bytes <= limit && !ClaimEarlyCompaction(bytes))
            return true;
        // Overwritten and deleted values count until they are compacted. This fails if another write compacted first.
        if (store.Snapshot() is var state && state.Revision > state.CompactedRevision)
        {
            await client.CompactAsync(state.Revision, physical: true)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Volatile.Write(ref compactedBytes, store.EstimatedBytes);
        return store.EstimatedBytes <= limit;
    }

    /// <summary>True for only one of the concurrent writes, so that the others do not wait.</summary>
    private bool ClaimEarlyCompaction(long bytes)
    {
        var before = Volatile.Read(ref compactedBytes);
        var isDue = limit <= MaxLimitToCompactEarly && bytes >= limit / 100 * CompactFromPercent
            && Math.Abs(bytes - before) >= limit / 100 * CompactEveryPercent;
        return isDue && Interlocked.CompareExchange(ref compactedBytes, bytes, before) == before;
    }
}
