namespace Divvy.Entities;

/// <summary>Decides which reply the code of a run gets next, and records that order (E32 in docs/design/entities.md).
/// Reads no clock, sends nothing, not thread-safe.</summary>
/// <remarks><para>The code gets one reply whenever it cannot continue otherwise. Recorded replies come first, in their
/// order. So code that awaits only calls takes the same path in every run. No reply waits for a timer or
/// another system, because that delay could trip a timeout of the code's own.</para>
/// <para>That path can end with a recorded failure, because a change has followed it. The next run then finds out
/// whether that change was a reaction. It gets the failure only if it cannot continue without. If it makes all
/// recorded changes first, none depends on the failure, and the call is made again.</para></remarks>
internal sealed class ReplyQueue(Journal journal)
{
    private readonly PriorityQueue<PendingReply, int> recorded = new();
    private readonly Queue<PendingReply> arrived = [];

    /// <summary>The recorded failures that the run may not need.</summary>
    private readonly List<PendingReply> undecided = [];

    /// <summary>A concurrent branch has got a result, and may still be on its way through the thread pool.</summary>
    private bool mayBranchContinue;

    /// <summary>How many calls were sent, apart from those that wait for events.</summary>
    public int InFlight { get; private set; }

    /// <summary>Whether a failure waits only for <see cref="NoteQuiet"/>.</summary>
    public bool AwaitsQuiet => mayBranchContinue && undecided.Count > 0;

    public bool IsEmpty => recorded.Count + arrived.Count + undecided.Count == 0;

    /// <summary>The run is over or stopped, so no reply waits any longer.</summary>
    public bool IsOpen { get; set; }

    public void NoteSent(PendingReply call) => InFlight += call.IsPoll ? 0 : 1;

    /// <summary>A call that was sent has a reply or a failure, or is to be sent in another way.</summary>
    public void NoteReturned(PendingReply call) => InFlight -= call.IsPoll ? 0 : 1;

    /// <summary>No code of the run is on its way.</summary>
    public void NoteQuiet() => mayBranchContinue = false;

    /// <summary>Adds a call that has got its reply in this run.</summary>
    public void AddArrived(PendingReply call) => arrived.Enqueue(call);

    /// <summary>Adds a call that has no reply. The journal does not record that.</summary>
    public void AddFailed(PendingReply call, Exception failure)
    {
        call.Failure = failure;
        call.Step = null;
        arrived.Enqueue(call);
    }

    /// <summary>Adds a call whose reply an earlier run has recorded.</summary>
    /// <param name="call">The call.</param>
    /// <param name="timeouts">The <see cref="Waits.Timeouts"/> so far.</param>
    public void AddRecorded(PendingReply call, int timeouts)
    {
        var step = call.Recorded!;
        call.Reply = step.Reply;
        call.HeldSince = timeouts;
        step.IsReplayedFailure = !step.Reply!.IsDone;
        if (step.IsReplayedFailure && (journal.IsInDoubt(step) || !step.IsInOrder))
        {
            mayBranchContinue |= !IsEmpty;
            undecided.Add(call);
        }
        else
        {
            recorded.Enqueue(call, step.Position);
        }
    }

    /// <summary>Call it when the run has made all recorded changes. Returns the failures that none depends on.
    /// </summary>
    /// <param name="timeouts">The <see cref="Waits.Timeouts"/> so far. One can have stood in for a failure.</param>
    public List<PendingReply> TakeUndecided(int timeouts)
    {
        GiveUndecided(call => call.HeldSince != timeouts);
        List<PendingReply> free = [.. undecided];
        undecided.Clear();
        free.ForEach(call => call.Recorded!.IsReplayedFailure = false);
        return free;
    }

    /// <summary>The call whose reply the code gets now; null: it has to wait.</summary>
    /// <param name="records">False: the journal is closed.</param>
    public PendingReply? Take(bool records)
    {
        if (FindNext() is not { } call)
            return null;
        if (records && call.Step is { } step)
            journal.AddReply(step, call.Reply!, call.IsList ? Journal.MaxListedBytes : Journal.MaxBytes);
        return call;
    }

    private PendingReply? FindNext()
    {
        if (FindInOrder() is { } next)
        {
            mayBranchContinue |= !IsEmpty;
            return next;
        }

        if (undecided.Count == 0 || (mayBranchContinue && !IsOpen))
            return null;
        // One reaction can cover several failures. The one that has ended the last run is the least likely cause.
        var doubt = journal.Pages.Doubt;
        if (GiveUndecided(call => doubt is not { HasStep: true } || doubt.Step != call.Recorded!.Number) == 0)
            GiveUndecided(_ => true);
        return FindInOrder();
    }

    private int GiveUndecided(Predicate<PendingReply> isGiven)
    {
        foreach (var call in undecided.FindAll(isGiven))
            recorded.Enqueue(call, call.Recorded!.Position);
        return undecided.RemoveAll(isGiven);
    }

    private PendingReply? FindInOrder() =>
        recorded.TryDequeue(out var next, out _) || arrived.TryDequeue(out next) ? next : null;
}
