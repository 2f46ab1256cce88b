using System.Diagnostics.CodeAnalysis;
using Divvy.Simulation.World;
using Divvy.Streams.Consuming;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;

namespace Divvy.Simulation.Consumers;

/// <summary>Executes a <see cref="ConsumerProgram"/> for one lease term. A record is finished only when its call is about
/// to return, when the code names it, or when the buffer is flushed.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The timer outlives the processor, and the semaphore has no wait handle.")]
internal sealed class GeneratedProcessor(ConsumerNode node, ConsumerApplication application, SimRandom random) : IRecordProcessor
{
    private readonly ConsumerProgram program = application.Program;
    private readonly SemaphoreSlim bufferLock = new(1);
    private readonly List<StreamRecord> buffer = [];
    private ShardStart start = null!;
    private ICheckpointer? checkpointer;
    private bool hasEnded;

    public Task InitializeAsync(ShardStart start, CancellationToken cancellationToken)
    {
        this.start = start;
        application.Ledger.Begin(start, mayBeStale: node.WasPaused || application.HasTwins);
        if (!program.StartsTimerInBatch)
            _ = RunTimerAsync();
        return Task.CompletedTask;
    }

    public async Task ProcessAsync(ProcessorBatch batch, CancellationToken cancellationToken)
    {
        if (checkpointer is null && program.StartsTimerInBatch)
            _ = RunTimerAsync();
        checkpointer = batch.Checkpointer;
        var other = node.LastBatch;
        node.LastBatch = batch;
        foreach (var step in program.Steps)
        {
            if (step == ConsumerStep.ReturnIfCancelled && cancellationToken.IsCancellationRequested)
                return;
            await ExecuteAsync(step, batch, other ?? batch);
        }

        await bufferLock.WaitAsync(CancellationToken.None);
        buffer.AddRange(batch.Records);
        if (!program.Buffers)
            Flush();
        bufferLock.Release();
    }

    public Task LeaseLostAsync(CancellationToken cancellationToken)
    {
        hasEnded = true;
        return Task.CompletedTask;
    }

    public Task ShardEndedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken)
    {
        Flush();
        hasEnded = true;
        return Task.CompletedTask;
    }

    public async Task ShutdownRequestedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken)
    {
        Flush();
        hasEnded = true;
        if (program.CheckpointsAtShutdown)
            await checkpointer.CheckpointAsync(cancellationToken);
    }

    /// <summary>No step passes the call's token, as in code that forgets to.</summary>
    private async Task ExecuteAsync(ConsumerStep step, ProcessorBatch batch, ProcessorBatch other)
    {
        var isMishap = !application.IsCalm && random.Chance(program.Mishaps);
        var some = random.Below(batch.Records.Count);
        switch (step)
        {
            case ConsumerStep.Wait:
                await WaitAsync();
                break;
            case ConsumerStep.Checkpoint:
                await batch.Checkpointer.CheckpointAsync(default);
                break;
            case ConsumerStep.CheckpointInBackground:
                _ = CheckpointLaterAsync();
                break;
            case ConsumerStep.CheckpointRecord:
                Finish(batch.Records.Take(some + 1));
                await batch.Checkpointer.CheckpointAsync(batch.Records[some], default);
                break;
            case ConsumerStep.Announce:
                await batch.Checkpointer.AnnounceAsync(batch.Records[^1], new byte[] { 1 }, default);
                break;
            case ConsumerStep.CheckpointElsewhere when isMishap:
                await other.Checkpointer.CheckpointAsync(default);
                break;
            case ConsumerStep.CheckpointForeignRecord when isMishap && (other.Stream, other.Shard) != (batch.Stream, batch.Shard):
                await batch.Checkpointer.CheckpointAsync(other.Records[0], default);
                break;
            case ConsumerStep.Throw when isMishap:
                throw new TimeoutException("the database timed out");
            case ConsumerStep.Blame when isMishap:
                throw new RecordFailedException(batch.Records[some], "the record is invalid");
        }
    }

    /// <summary>It ticks once more after the term.</summary>
    private async Task RunTimerAsync()
    {
        while (program.Timer is { } period && !hasEnded)
        {
            await Task.Delay(period, node.Process.Clock);
            await bufferLock.WaitAsync();
            Flush();
            await TryCheckpointAsync();
            bufferLock.Release();
        }
    }

    private async Task CheckpointLaterAsync()
    {
        await WaitAsync();
        await TryCheckpointAsync();
    }

    private async Task TryCheckpointAsync()
    {
        try
        {
            if (checkpointer is not null)
                await checkpointer.CheckpointAsync(default);
        }
        catch (Exception failure) when (failure is LeaseLostException or LeaseStoreException)
        {
            // These are the documented failures.
        }
        catch (Exception failure)
        {
            application.Report.Failed(failure);
        }
    }

    private Task WaitAsync() =>
        Task.Delay(random.Between(TimeSpan.Zero, application.IsCalm ? TimeSpan.FromMilliseconds(20) : program.LongestWait), node.Process.Clock);

    private void Flush()
    {
        Finish(buffer);
        buffer.Clear();
    }

    private void Finish(IEnumerable<StreamRecord> records) => application.Ledger.Finish(start.Stream, start.Shard, records);
}
