using Divvy.Core.Streams;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;

namespace Divvy.Streams.Consuming;

/// <summary>Records how far a shard has been processed. Writes are fenced: after the lease moves to another worker,
/// every write is rejected. Thread-safe; the writes of one shard run sequentially.</summary>
/// <remarks>All writes throw <see cref="LeaseLostException"/> if the lease is lost, and
/// <see cref="LeaseStoreException"/> if the store does not respond. Let both propagate. After the first, the worker
/// stops the shard. After the second, it retries the batch, which never makes a record poison.</remarks>
public interface ICheckpointer
{
    /// <summary>The last checkpoint that was written.</summary>
    Checkpoint Written { get; }

    /// <summary>Checkpoints the batches that have succeeded. Inside <see cref="IRecordProcessor.ProcessAsync"/>, it
    /// returns at once, and the worker checkpoints the current batch when that call has succeeded. Elsewhere, as in a
    /// timer, it writes a checkpoint up to the last successful batch. Writes nothing if nothing is new.</summary>
    ValueTask CheckpointAsync(CancellationToken cancellationToken);

    /// <summary>Checkpoints all records up to and including this one now, even if their batch fails later. Writes
    /// nothing if they are already checkpointed.</summary>
    /// <exception cref="ArgumentException">The record was not delivered yet.</exception>
    ValueTask CheckpointAsync(StreamRecord record, CancellationToken cancellationToken);

    /// <summary>Announces that this record is about to be checkpointed (the first of two phases). If the lease moves
    /// before the checkpoint is written, the next holder receives the state in
    /// <see cref="ShardStart.PendingState"/>.</summary>
    /// <param name="record">A record that was delivered.</param>
    /// <param name="state">What the next holder needs to find out whether the work was done.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="ArgumentException">The record was not delivered yet.</exception>
    ValueTask AnnounceAsync(StreamRecord record, ReadOnlyMemory<byte> state, CancellationToken cancellationToken);
}
