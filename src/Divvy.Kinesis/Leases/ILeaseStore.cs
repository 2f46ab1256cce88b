using Divvy.Core.Streams;

namespace Divvy.Streams.Leases;

/// <summary>Acquires, renews and releases one worker's leases on the shards of one or more streams, and writes
/// checkpoints. The store rejects a checkpoint after the lease has moved to another worker.</summary>
/// <remarks>
/// <para>There are two stores: the Java KCL's DynamoDB table, which every worker polls, and the distributor, which
/// assigns leases. Both guarantee that only the worker with the newer term can write a shard's checkpoint. Finished
/// leases are not granted. By default, children are granted only after their parents are finished.</para>
/// <para>Thread-safe. The code that starts the store disposes it. Disposing it without stopping lets the leases
/// expire.</para>
/// </remarks>
public interface ILeaseStore : IAsyncDisposable
{
    /// <summary>Joins the application: creates any missing table, namespace or leases, and then grants leases to the
    /// holder until stopped.</summary>
    /// <exception cref="LeaseStoreException">The store cannot be used. The message explains why and what to
    /// do.</exception>
    Task StartAsync(ILeaseHolder holder, CancellationToken cancellationToken);

    /// <summary>Yields every lease, releases it so that other workers can take it immediately, and leaves the
    /// application.</summary>
    Task StopAsync(CancellationToken cancellationToken);

    /// <summary>Writes a checkpoint. Within a term, checkpoints never move backward.</summary>
    /// <exception cref="LeaseLostException">The term is over.</exception>
    /// <exception cref="LeaseStoreException">The store did not respond. The outcome of the write is
    /// unknown.</exception>
    ValueTask CheckpointAsync(LeaseTerm term, Checkpoint checkpoint, CancellationToken cancellationToken);

    /// <summary>Announces a later checkpoint (the first of two phases), with state that the application gets back if
    /// the checkpoint is never written.</summary>
    /// <exception cref="LeaseLostException">The term is over.</exception>
    /// <exception cref="LeaseStoreException">The store did not respond. The outcome of the write is
    /// unknown.</exception>
    ValueTask AnnounceCheckpointAsync(
        LeaseTerm term, Checkpoint checkpoint, ReadOnlyMemory<byte> state, CancellationToken cancellationToken);

    /// <summary>The shard's end was processed: the lease is finished, its children can be granted. The term
    /// ends.</summary>
    /// <param name="term">The lease term.</param>
    /// <param name="children">The child shards that GetRecords returned. If empty, the store looks them up.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="LeaseLostException">The term is over.</exception>
    /// <exception cref="LeaseStoreException">The store did not respond. The outcome of the write is
    /// unknown.</exception>
    ValueTask FinishAsync(
        LeaseTerm term, IReadOnlyList<StreamShard> children, CancellationToken cancellationToken);

    /// <summary>Lists all leases, including finished ones and those of other workers.</summary>
    ValueTask<IReadOnlyList<StreamLease>> ListAsync(CancellationToken cancellationToken);
}
