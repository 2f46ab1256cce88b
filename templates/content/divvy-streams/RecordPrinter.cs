using System.Text;
using Divvy.Streams.Consuming;

namespace DivvyStreams;

/// <summary>Processes the records of one shard, one batch at a time.</summary>
public sealed class RecordPrinter(ILogger<RecordPrinter> logger) : IRecordProcessor
{
    public Task InitializeAsync(ShardStart start, CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task ProcessAsync(ProcessorBatch batch, CancellationToken cancellationToken)
    {
        foreach (var record in batch.Records)
            logger.LogInformation("{Record}", Encoding.UTF8.GetString(record.Data.Span));
        await batch.Checkpointer.CheckpointAsync(cancellationToken);
    }

    public Task LeaseLostAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task ShardEndedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task ShutdownRequestedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken) =>
        checkpointer.CheckpointAsync(cancellationToken).AsTask();
}
