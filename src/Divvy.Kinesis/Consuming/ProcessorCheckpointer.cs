using Divvy.Core.Streams;
using Divvy.Streams.Consuming;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;

namespace Divvy.Kinesis.Consuming;

/// <summary>The checkpointer that one processor gets. It ends with that processor, whose timer would otherwise
/// checkpoint the records that its successor only buffers.</summary>
internal sealed class ProcessorCheckpointer(TermCheckpointer term) : ICheckpointer
{
    private volatile bool hasEnded;

    public Checkpoint Written => term.Written;

    public void End() => hasEnded = true;

    public ValueTask CheckpointAsync(CancellationToken cancellationToken) =>
        hasEnded ? Reject() : term.CheckpointAsync(cancellationToken);

    public ValueTask CheckpointAsync(StreamRecord record, CancellationToken cancellationToken) =>
        hasEnded ? Reject() : term.CheckpointAsync(record, cancellationToken);

    public ValueTask AnnounceAsync(
        StreamRecord record, ReadOnlyMemory<byte> state, CancellationToken cancellationToken) =>
        hasEnded ? Reject() : term.AnnounceAsync(record, state, cancellationToken);

    private static ValueTask Reject() =>
        ValueTask.FromException(new LeaseLostException("the processor has ended, and another one has its shard"));
}
