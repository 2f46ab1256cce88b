using Divvy.Core.Streams;
using Divvy.Streams.Leases;

namespace Divvy.Simulation.Consumers;

/// <summary>Shows the ledger each checkpoint on its way to the real store.</summary>
internal sealed class ObservedLeaseStore(ILeaseStore store, RecordLedger ledger) : ILeaseStore
{
    public Task StartAsync(ILeaseHolder holder, CancellationToken cancellationToken) => store.StartAsync(holder, cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) => store.StopAsync(cancellationToken);

    public async ValueTask CheckpointAsync(LeaseTerm term, Checkpoint checkpoint, CancellationToken cancellationToken)
    {
        ledger.Writing(term.Stream, term.Shard, checkpoint);
        await store.CheckpointAsync(term, checkpoint, cancellationToken);
        ledger.Written(term.Stream, term.Shard, checkpoint);
    }

    public ValueTask AnnounceCheckpointAsync(
        LeaseTerm term, Checkpoint checkpoint, ReadOnlyMemory<byte> state, CancellationToken cancellationToken) =>
        store.AnnounceCheckpointAsync(term, checkpoint, state, cancellationToken);

    public async ValueTask FinishAsync(LeaseTerm term, IReadOnlyList<StreamShard> children, CancellationToken cancellationToken)
    {
        ledger.Writing(term.Stream, term.Shard, Checkpoint.ShardEnd);
        await store.FinishAsync(term, children, cancellationToken);
        ledger.Written(term.Stream, term.Shard, Checkpoint.ShardEnd);
    }

    public ValueTask<IReadOnlyList<StreamLease>> ListAsync(CancellationToken cancellationToken) => store.ListAsync(cancellationToken);

    public ValueTask DisposeAsync() => store.DisposeAsync();
}
