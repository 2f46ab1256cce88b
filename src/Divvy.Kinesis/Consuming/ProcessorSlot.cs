using Divvy.Streams.Consuming;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;
using Microsoft.Extensions.Logging;

namespace Divvy.Kinesis.Consuming;

/// <summary>Creates and disposes the processors of one lease term, of which there is one at a time. Not thread-safe.
/// </summary>
internal sealed class ProcessorSlot(
    LeaseTerm term, Func<IRecordProcessor> processors, TermCheckpointer checkpointer, string worker, ILogger logger)
{
    /// <summary>Cancels the processor's <see cref="ShardStart.LeaseEnded"/>.</summary>
    private Func<Task>? end;

    private CancellationTokenRegistration onLoss;

    /// <summary>Null: there is none, or it has been disposed.</summary>
    public IRecordProcessor? Processor { get; private set; }

    /// <summary>What the processor gets.</summary>
    public ProcessorCheckpointer Checkpointer { get; private set; } = new(checkpointer);

    /// <summary>The last record of the batches that the processor has taken; null: it has taken none.</summary>
    public StreamRecord? LastTaken { get; set; }

    /// <summary>Whether a retry needs a new processor, which learns of an announcement and has new services.</summary>
    public bool IsSpoiledByFailure => Processor is IHasScope || checkpointer.HasAnnounced;

    /// <summary>Whether the processor may still buffer records that no new one would get.</summary>
    public bool HasUncheckpointedRecords => LastTaken is { } last && checkpointer.Written is var written
        && (!written.IsRecord || written.IsBefore(CheckpointLimits.PositionOf(last)));

    /// <summary>Creates a processor, and initializes it.</summary>
    /// <param name="lost">Cancelled when the lease is lost.</param>
    public Task InitializeAsync(CancellationToken lost)
    {
        // Not disposed: it has no timer, and the application keeps its token.
        var ended = new CancellationTokenSource();
        end = () => ended.CancelSafelyAsync(logger);
        onLoss = lost.UnsafeRegister(_ => ended.CancelSafely(logger), null);
        var (pending, state) = checkpointer.TakeAnnouncement();
        var start = new ShardStart
        {
            Stream = term.Stream,
            Shard = term.Shard,
            Worker = worker,
            Parents = term.Lease.Parents,
            Checkpoint = checkpointer.Written,
            Pending = pending,
            PendingState = state,
            Fence = term.Fence,
            LeaseEnded = ended.Token,
        };
        Checkpointer = new(checkpointer);
        Processor = processors();
        return Processor.InitializeAsync(start, ended.Token);
    }

    /// <summary>Tells the processor's background work to end, without waiting for it.</summary>
    public void End()
    {
        Checkpointer.End();
        _ = end?.Invoke();
    }

    /// <summary>Ends and disposes the processor, and logs a failure.</summary>
    public async Task ReleaseAsync()
    {
        End();
        onLoss.Unregister();
        try
        {
            if (Processor is IAsyncDisposable asynchronous)
                await asynchronous.DisposeAsync().ConfigureAwait(false);
            else
                (Processor as IDisposable)?.Dispose();
        }
        catch (Exception failure)
        {
            logger.DisposeFailed(failure, term.Shard, term.Stream);
        }
        Processor = null;
        LastTaken = null;
    }
}
