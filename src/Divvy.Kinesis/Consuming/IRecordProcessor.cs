namespace Divvy.Streams.Consuming;

/// <summary>Processes the records of one shard. Each time a worker acquires a shard, it creates a processor in a new
/// dependency injection scope and disposes it after the last call.</summary>
/// <remarks>
/// <para>Calls are sequential: <see cref="InitializeAsync"/>; <see cref="ProcessAsync"/> for each batch; and one of
/// <see cref="ShardEndedAsync"/>, <see cref="ShutdownRequestedAsync"/> or <see cref="LeaseLostAsync"/>. If
/// initialization fails, none of the three is called.</para>
/// <para>Delivery is at least once: records after the last checkpoint are delivered again to the next holder. At most
/// one worker can write a shard's checkpoint.</para>
/// <para>Every token is cancelled when the lease is lost. A call that does not return then keeps its thread and its
/// memory, and is reported; it cannot keep the lease.</para>
/// </remarks>
public interface IRecordProcessor
{
    /// <summary>Called when this worker acquires the shard. If it throws, it is retried on a new processor.</summary>
    Task InitializeAsync(ShardStart start, CancellationToken cancellationToken);

    /// <summary>Processes a batch of records in shard order. If it throws, the poison policy
    /// (<see cref="PoisonOptions"/>) applies: the batch is retried without the records that were checkpointed in the
    /// meantime.</summary>
    /// <exception cref="RecordFailedException">Throw this to identify the record that failed. Earlier records of the
    /// batch are delivered again without it, unless they were checkpointed.</exception>
    Task ProcessAsync(ProcessorBatch batch, CancellationToken cancellationToken);

    /// <summary>Called when the lease is lost without a handoff. Checkpoints are no longer possible, and another worker
    /// is already continuing. Release the shard's resources.</summary>
    Task LeaseLostAsync(CancellationToken cancellationToken);

    /// <summary>Called when the shard is closed and all its records are processed. After it returns, the lease is
    /// finished and the child shards can start. If it throws, it is retried.</summary>
    Task ShardEndedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken);

    /// <summary>Called when the shard is moving to another worker or this worker is stopping. Finish work in progress
    /// and checkpoint; later records are delivered again to the next worker, which waits for this call to
    /// return.</summary>
    Task ShutdownRequestedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken);
}
