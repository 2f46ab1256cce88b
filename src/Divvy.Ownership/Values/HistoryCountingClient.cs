using Divvy.Client.Etcd;

namespace Divvy.Coordination.Values;

/// <summary>Reports every write of a store's client to a <see cref="HistoryTrimmer"/>, so that no writer can fill the
/// store with old versions unnoticed. Thread-safe.</summary>
internal sealed class HistoryCountingClient(IEtcdClient store, HistoryTrimmer history) : IEtcdClient
{
    public IReadOnlyList<string> Endpoints => store.Endpoints;

    public async Task<long> PutAsync(
        string key, ReadOnlyMemory<byte> value, long lease = 0, CancellationToken cancellationToken = default)
    {
        var revision = await store.PutAsync(key, value, lease, cancellationToken).ConfigureAwait(false);
        history.Wrote(1, value.Length, revision);
        return revision;
    }

    public async Task<DeleteResult> DeleteAsync(
        EtcdRange range, bool previous = false, CancellationToken cancellationToken = default)
    {
        var result = await store.DeleteAsync(range, previous, cancellationToken).ConfigureAwait(false);
        if (result.Deleted > 0)
            history.Wrote(result.Deleted, 0, result.Revision);
        return result;
    }

    public async Task<TxnResult> TxnAsync(EtcdTxn txn, CancellationToken cancellationToken = default)
    {
        var result = await store.TxnAsync(txn, cancellationToken).ConfigureAwait(false);
        var branch = result.Succeeded ? txn.Success : txn.Failure;
        var writes = branch.Where(op => !op.IsReadOnly).ToList();
        if (writes.Count > 0)
            history.Wrote(writes.Count, writes.Sum(op => op.Message.CalculateSize()), result.Revision);
        return result;
    }

    public Task<RangeResult> GetAsync(
        EtcdRange range, GetOptions? options = null, CancellationToken cancellationToken = default) =>
        store.GetAsync(range, options, cancellationToken);

    public Task CompactAsync(long revision, bool physical = false, CancellationToken cancellationToken = default) =>
        store.CompactAsync(revision, physical, cancellationToken);

    public Task<LeaseGrant> GrantAsync(TimeSpan ttl, long id = 0, CancellationToken cancellationToken = default) =>
        store.GrantAsync(ttl, id, cancellationToken);

    public Task RevokeAsync(long id, CancellationToken cancellationToken = default) =>
        store.RevokeAsync(id, cancellationToken);

    public Task<TimeSpan?> KeepAliveOnceAsync(long id, CancellationToken cancellationToken = default) =>
        store.KeepAliveOnceAsync(id, cancellationToken);

    public Task<LeaseInfo?> TimeToLiveAsync(
        long id, bool keys = false, CancellationToken cancellationToken = default) =>
        store.TimeToLiveAsync(id, keys, cancellationToken);

    public IAsyncEnumerable<WatchBatch> WatchAsync(
        EtcdRange range, WatchOptions options, CancellationToken cancellationToken = default) =>
        store.WatchAsync(range, options, cancellationToken);

    public Task<StatusResult> StatusAsync(string? endpoint = null, CancellationToken cancellationToken = default) =>
        store.StatusAsync(endpoint, cancellationToken);

    public Task<IReadOnlyList<MemberInfo>> MembersAsync(CancellationToken cancellationToken = default) =>
        store.MembersAsync(cancellationToken);

    /// <summary>The wrapped client belongs to whoever has created the server.</summary>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
