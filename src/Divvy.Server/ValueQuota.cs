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

    /// <summary>The size of the store above which values are rejected.</summary>
    public static long LimitOf(long quotaBytes, long memoryBytes) =>
        Math.Min(quotaBytes / 4 * 3, Math.Max(MinBytes, (memoryBytes - ReservedBytes) / Copies));

    /// <summary>Whether there is room above the limit for the receipts of deletions, which expire.</summary>
    public bool HasReserve() => store.EstimatedBytes <= limit + (limit / ReserveDivisor);

    public async ValueTask<bool> HasRoomAsync()
    {
        if (store.EstimatedBytes <= limit)
            return true;
        // Overwritten and deleted values count until they are compacted. This fails if another write compacted first.
        if (store.Snapshot() is var state && state.Revision > state.CompactedRevision)
        {
            await client.CompactAsync(state.Revision, physical: true)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return store.EstimatedBytes <= limit;
    }
}
