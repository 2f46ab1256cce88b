using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>Decides which reply the code of a run gets next, and records that order (E32 in docs/design/entities.md).
/// Reads no clock, sends nothing, not thread-safe.</summary>
/// <remarks><para>The code gets one reply whenever it cannot continue otherwise. Recorded replies come first, in their
/// order. So code that awaits only calls takes the same path in every run. If it has waited for something else
/// while a call was in flight, such as a timeout, that reply also waits for the calls that the code has made meanwhile.
/// </para>
/// <para>A failure is held until no call is in flight. By then concurrent code has made the calls that do not depend on
/// it, so a change that begins afterwards may be a reaction, and makes the failure final. A declared exception is a
/// result, and is not held.</para></remarks>
internal sealed class ReplyQueue(Journal journal)
{
    /// <summary>A branch that polls an entity always has a read in flight, and would hold a failure for ever.</summary>
    private const int MaxReadsBeforeFailure = 1000;

    private readonly PriorityQueue<PendingReply, int> recorded = new();
    private readonly Queue<PendingReply> unordered = [];
    private readonly LinkedList<PendingReply> arrived = [];
    private readonly List<PendingReply> failures = [];

    /// <summary>Failures of a released version, which has not recorded whether its later changes reacted to them.
    /// </summary>
    private readonly List<PendingReply> undecided = [];

    private int readsBeforeFailure;

    /// <summary>A concurrent branch has got a result, and may still be on its way through the thread pool.</summary>
    private bool mayBranchContinue;

    /// <summary>How many calls were sent, apart from those that wait for events.</summary>
    public int InFlight { get; private set; }

    /// <summary>Whether a failure waits only for <see cref="NoteQuiet"/>.</summary>
    public bool AwaitsQuiet => mayBranchContinue && failures.Count > 0 && InFlight == 0;

    /// <summary>No reply waits for a call of another branch any longer, because this run has another order.</summary>
    public bool IgnoresOrder { get; set; }

    public bool IsEmpty => recorded.Count + unordered.Count + arrived.Count + failures.Count + undecided.Count == 0;

    /// <summary>The run is over or stopped, so no reply waits any longer.</summary>
    public bool IsOpen { get; set; }

    public void NoteSent(PendingReply call) => InFlight += call.IsPoll ? 0 : 1;

    /// <summary>A call that was sent has a reply or a failure, or is to be sent in another way.</summary>
    public void NoteReturned(PendingReply call) => InFlight -= call.IsPoll ? 0 : 1;

    /// <summary>No code of the run is on its way.</summary>
    public void NoteQuiet() => mayBranchContinue = false;

    /// <summary>Adds a call that has got its reply in this run.</summary>
    public void AddArrived(PendingReply call, int timeouts)
    {
        call.HeldSince = timeouts;
        if (call.Reply is { IsDone: false, Declared: null })
            failures.Add(call);
        else if (call.IsUnordered)
            unordered.Enqueue(call);
        else
            arrived.AddLast(call);
    }

    /// <summary>Adds a call that has no reply. The journal does not record that.</summary>
    public void AddFailed(PendingReply call, Exception failure)
    {
        call.Failure = failure;
        call.Step = null;
        unordered.Enqueue(call);
    }

    /// <summary>Adds a call whose reply an earlier run has recorded.</summary>
    public void AddRecorded(PendingReply call)
    {
        var step = call.Recorded!;
        call.Reply = step.Reply;
        step.IsReplayedFailure = !step.Reply!.IsDone;
        switch (step.Giving)
        {
            case Giving.OnArrival when step.IsReplayedFailure:
                undecided.Add(call);
                break;
            case Giving.Withheld:
                call.Step = step;
                failures.Add(call);
                break;
            case Giving.Early:
                unordered.Enqueue(call);
                break;
            default:
                recorded.Enqueue(call, step.Position);
                break;
        }
    }

    /// <summary>Call it when the run has made all recorded changes. Returns the failures that none depends on.
    /// </summary>
    public List<PendingReply> TakeUndecided()
    {
        List<PendingReply> free = [.. undecided];
        undecided.Clear();
        free.ForEach(call => call.Recorded!.IsReplayedFailure = false);
        return free;
    }

    /// <summary>A change begins. If a timeout may have ended while a failure was held, the change can be a reaction to
    /// that, such as a refund. That failure is then final too.</summary>
    public void NoteChange(int timeouts)
    {
        readsBeforeFailure = 0;
        foreach (var call in failures)
        {
            if (call.Step is { Giving: not Giving.Withheld } step && call.HeldSince != timeouts)
                journal.AddReply(step, call.Reply!, Giving.Withheld);
        }
    }

    /// <summary>The call whose reply the code gets now; null: it has to wait.</summary>
    /// <param name="records">False: the journal is closed.</param>
    public PendingReply? Take(bool records)
    {
        if (FindNext() is not { } call)
            return null;
        if (records && call.Step is { } step)
        {
            var giving = journal.UnmatchedEffects > 0 ? Giving.Early : Giving.InOrder;
            journal.AddReply(step, call.Reply!, giving, call.IsList ? Journal.MaxListedBytes : Journal.MaxBytes);
        }

        return call;
    }

    private PendingReply? FindNext()
    {
        if (FindResult() is { } result)
        {
            mayBranchContinue |= InFlight > 0 || !IsEmpty;
            readsBeforeFailure += Math.Sign(failures.Count);
            return result;
        }

        var isQuiet = IsOpen || InFlight == 0;
        if (isQuiet && undecided.Count > 0)
        {
            undecided.ForEach(call => recorded.Enqueue(call, call.Recorded!.Position));
            undecided.Clear();
            return FindNext();
        }

        if (!IsOpen && (!isQuiet || mayBranchContinue) && readsBeforeFailure <= MaxReadsBeforeFailure)
            return null;
        var failure = failures.Where(call => MayGive(call, int.MaxValue)).MinBy(call => call.Step?.Number);
        return failure is not null && failures.Remove(failure) ? failure : null;
    }

    private PendingReply? FindResult()
    {
        if (recorded.TryPeek(out var first, out _) && MayGive(first, first.Recorded!.GivenAfter))
            return recorded.Dequeue();
        if (unordered.TryDequeue(out var early))
            return early;
        // No earlier run has got these before its last change.
        var next = arrived.FirstOrDefault(call => MayGive(call, int.MaxValue));
        return next is not null && arrived.Remove(next) ? next : null;
    }

    private bool MayGive(PendingReply call, int givenAfter) =>
        IsOpen || IgnoresOrder || call.Recorded is not { } step || !journal.AwaitsCallDuring(step, givenAfter);
}
