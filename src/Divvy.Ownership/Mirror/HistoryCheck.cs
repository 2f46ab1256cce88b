using Divvy.Client.Etcd;
using Divvy.Coordination.Mirror;
using Divvy.Rpc;

namespace Divvy.Ownership.Mirror;

/// <summary>Recognizes a store that was restored or replaced, even if it has passed the known revision again.</summary>
internal static class HistoryCheck
{
    /// <summary>Whether a new read is older than what is known, as a whole or in the record of a shard. The latter
    /// shows a restore with <c>--bump-revision</c>, which keeps the revisions of the keys.</summary>
    public static bool IsBehind(StoreSnapshot read, StoreSnapshot known) =>
        read.Revision < known.Revision
        || known.Namespaces.Any(space => HasOlderShard(read.Get(space.Key), space.Value));

    /// <summary>Whether a new read lacks the ID of the known cluster, which never changes.</summary>
    public static bool IsOfAnotherCluster(StoreSnapshot read, StoreSnapshot known) =>
        known.Cluster.Id is not "" && read.Cluster.Id != known.Cluster.Id;

    /// <summary>Whether the store has a change that a watch has delivered. Null: it has compacted that revision.
    /// </summary>
    /// <exception cref="EtcdException">The store does not respond.</exception>
    public static async Task<bool?> HasAsync(IEtcdClient store, WatchEvent change, CancellationToken cancellationToken)
    {
        var seen = change.Kv;
        try
        {
            // The reads are linearizable, so a member that only lags behind waits until it has the revision.
            var after = await ReadAsync(seen.ModRevision).ConfigureAwait(false);
            if (change.IsDelete)
                return after is null && await ReadAsync(seen.ModRevision - 1).ConfigureAwait(false) is not null;
            return after is not null
                && after with { Value = default } == seen with { Value = default }
                && after.Value.Span.SequenceEqual(seen.Value.Span);
        }
        catch (EtcdException failure) when (failure.Code == RpcStatusCode.OutOfRange)
        {
            return failure.Detail.Contains("future revision", StringComparison.Ordinal) ? false : null;
        }

        async Task<Kv?> ReadAsync(long revision)
        {
            var options = new GetOptions { Revision = revision };
            var read = await store.GetAsync(EtcdRange.Key(seen.Key), options, cancellationToken).ConfigureAwait(false);
            return read.First;
        }
    }

    private static bool HasOlderShard(NamespaceSnapshot read, NamespaceSnapshot known) => known.Shards.Any(
        shard => read.Shards.TryGetValue(shard.Key, out var found) && found.Revision < shard.Value.Revision);
}
