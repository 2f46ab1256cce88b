using System.Diagnostics.CodeAnalysis;
using Divvy.Core.Streams;
using Divvy.Streams.Consuming;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;

namespace Divvy.Kinesis.Consuming;

/// <summary>Writes the checkpoints of one lease term: one at a time, never backward, and within
/// <see cref="CheckpointLimits"/>.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A timer can call it after the term. It uses no wait handle.")]
internal sealed class TermCheckpointer(LeaseTerm term, ILeaseStore leases) : ICheckpointer
{
    private readonly SemaphoreSlim oneWrite = new(1);
    private readonly Lock gate = new();
    private Checkpoint written = term.Lease.Checkpoint;
    private Checkpoint? beginning;
    private (Checkpoint? Pending, ReadOnlyMemory<byte> State) announced =
        (term.Lease.PendingCheckpoint, term.Lease.PendingState.AsMemory());

    private bool isAnnouncementNew;
    private bool storeFailed;
    private volatile bool wasRejected;

    public CheckpointLimits Limits { get; } = new();

    /// <summary>Whether this term is known to be over. An exception does not prove that, because code can use the
    /// checkpointer of another term.</summary>
    public bool IsLost => wasRejected || term.Ended.IsCancellationRequested;

    public Checkpoint Written
    {
        get
        {
            lock (gate)
                return written;
        }
    }

    /// <summary>Whether work was announced since <see cref="TakeAnnouncement"/>, and is not checkpointed.</summary>
    public bool HasAnnounced
    {
        get
        {
            lock (gate)
                return isAnnouncementNew && announced.Pending is not null;
        }
    }

    /// <summary>The announcement that a new processor gets.</summary>
    public (Checkpoint? Pending, ReadOnlyMemory<byte> State) TakeAnnouncement()
    {
        lock (gate)
        {
            isAnnouncementNew = false;
            return announced;
        }
    }

    /// <summary>Whether a write failed, for any reason, since this was asked last.</summary>
    public bool TakeStoreFailure()
    {
        lock (gate)
        {
            var failed = storeFailed;
            storeFailed = false;
            return failed;
        }
    }

    /// <summary>Notes in the lease at which record a holding begins that was to begin behind the newest record or at a
    /// time. Both are another place for the next holder, who would leave out what this one was given and did not
    /// checkpoint. When it cannot be stored, it is tried again with the next records.</summary>
    /// <exception cref="LeaseLostException">The lease is over.</exception>
    public async ValueTask FixBeginningAsync(IReadOnlyList<StreamRecord> records, CancellationToken cancellationToken)
    {
        var written = Written;
        if (records.Count == 0 || (written != Checkpoint.Latest && written != Checkpoint.AtTimestamp))
            return;
        // One before the record's own number: up to there nothing is processed.
        beginning ??= new Checkpoint(records[0].SequenceNumber, records[0].SubSequenceNumber - 1);
        try
        {
            await WriteAsync(beginning.Value, cancellationToken).ConfigureAwait(false);
        }
        catch (LeaseStoreException)
        {
            TakeStoreFailure();
        }
    }

    public ValueTask CheckpointAsync(CancellationToken cancellationToken)
    {
        if (!BatchCall.TryRequestCheckpoint(this))
            return WriteCompletedAsync(cancellationToken);
        return IsLost ? ValueTask.FromException(TermIsOver()) : ValueTask.CompletedTask;
    }

    /// <summary>Checkpoints the batches that have succeeded.</summary>
    public ValueTask WriteCompletedAsync(CancellationToken cancellationToken) =>
        Limits.Completed is { } completed ? WriteAsync(completed, cancellationToken) : ValueTask.CompletedTask;

    public ValueTask CheckpointAsync(StreamRecord record, CancellationToken cancellationToken) =>
        WriteAsync(Delivered(record), cancellationToken);

    public async ValueTask AnnounceAsync(
        StreamRecord record, ReadOnlyMemory<byte> state, CancellationToken cancellationToken)
    {
        var checkpoint = Delivered(record);
        await oneWrite.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await TryAsync(() => leases.AnnounceCheckpointAsync(term, checkpoint, state, cancellationToken))
                .ConfigureAwait(false);
            lock (gate)
            {
                announced = (checkpoint, state.ToArray());
                isAnnouncementNew = true;
            }
        }
        finally
        {
            oneWrite.Release();
        }
    }

    private async ValueTask WriteAsync(Checkpoint checkpoint, CancellationToken cancellationToken)
    {
        await oneWrite.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (!Written.IsBefore(checkpoint))
                return;
            using var trace = ConsumerTraces.Checkpoint(term, checkpoint).StopOnExit();
            await TryAsync(() => leases.CheckpointAsync(term, checkpoint, cancellationToken)).ConfigureAwait(false);
            lock (gate)
            {
                written = checkpoint;
                if (announced.Pending is { } pending && !checkpoint.IsBefore(pending))
                    announced = default;
            }
        }
        finally
        {
            oneWrite.Release();
        }
    }

    private async ValueTask TryAsync(Func<ValueTask> write)
    {
        try
        {
            if (term.Ended.IsCancellationRequested)
                throw TermIsOver();
            await write().ConfigureAwait(false);
            ConsumerMetrics.Checkpoint(term.Stream, "ok");
        }
        catch (Exception failure)
        {
            lock (gate)
                storeFailed = true;
            if (failure is LeaseLostException)
                wasRejected = true;
            ConsumerMetrics.Checkpoint(term.Stream, failure is LeaseLostException ? "refused" : "failed");
            throw;
        }
    }

    private Checkpoint Delivered(StreamRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        var position = CheckpointLimits.PositionOf(record);
        if (Limits.WasDelivered(position) || (Written.IsRecord && !Written.IsBefore(position)))
            return position;
        throw new ArgumentException(
            $"record {position} was not delivered from shard {term.Shard} in this lease term", nameof(record));
    }

    private LeaseLostException TermIsOver() => new($"the lease of shard {term.Shard} of stream {term.Stream} is over");
}
