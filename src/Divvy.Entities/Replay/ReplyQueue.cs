using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>Decides which reply the code of a run gets next, and records that order (E32 in docs/design/entities.md).
/// Reads no clock, sends nothing, not thread-safe.</summary>
/// <remarks><para>The code gets one reply whenever it cannot continue otherwise. Recorded replies come first, in their
/// order. So code that awaits only calls takes the same path in every run. If it has also waited for something else
/// before a recorded call, such as a timeout, the replies that followed that call wait for it.</para>
/// <para>A failure is held until no call is in flight. By then concurrent code has made the calls that do not depend on
/// it, so a change that begins afterwards may be a reaction, and makes the failure final.</para></remarks>
internal sealed class ReplyQueue(Journal journal)
{
    /// <summary>A branch that polls an entity always has a read in flight, and would hold a failure for ever.</summary>
    private const int MaxReadsBeforeFailure = 1000;

    private readonly PriorityQueue<PendingReply, int> recorded = new();
    private readonly Queue<PendingReply> unordered = [];
    private readonly Queue<PendingReply> arrived = [];
    private readonly List<PendingReply> failures = [];

    /// <summary>Failures of a released version, which has not recorded whether its later changes reacted to them.
    /// </summary>
    private readonly List<PendingReply> undecided = [];

    private int readsBeforeFailure;

    public int InFlight { get; private set; }

    public bool IsEmpty => recorded.Count + unordered.Count + arrived.Count + failures.Count + undecided.Count == 0;

    /// <summary>The run is over or stopped, so no reply waits any longer.</summary>
    public bool IsOpen { get; set; }

    public void NoteSent() => InFlight++;

    /// <summary>A call that was sent has a reply or a failure, or is to be sent in another way.</summary>
    public void NoteReturned() => InFlight--;

    /// <summary>Adds a call that has got its reply in this run.</summary>
    public void AddArrived(PendingReply call, int outsideEvents)
    {
        call.HeldSince = outsideEvents;
        if (!call.Reply!.IsDone)
            failures.Add(call);
        else
            (call.IsUnordered ? unordered : arrived).Enqueue(call);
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

    /// <summary>A change begins. If the code has continued from outside while a failure was held, the change can be a
    /// reaction to that delay, such as a refund after a timeout. That failure is then final too.</summary>
    public void NoteChange(int outsideEvents)
    {
        readsBeforeFailure = 0;
        foreach (var call in failures)
        {
            if (call.Step is { Giving: not Giving.Withheld } step && call.HeldSince != outsideEvents)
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
        var awaited = IsOpen ? null : journal.FirstAwaitedEffect;
        if (recorded.TryPeek(out var first, out _) && !(awaited <= first.Recorded!.GivenAfter))
            return recorded.Dequeue();
        if (unordered.TryDequeue(out var early))
            return early;
        var isQuiet = IsOpen || InFlight == 0;
        if (isQuiet && undecided.Count > 0)
        {
            undecided.ForEach(call => recorded.Enqueue(call, call.Recorded!.Position));
            undecided.Clear();
            return FindNext();
        }

        if (awaited is null && arrived.TryDequeue(out var reply))
        {
            readsBeforeFailure += Math.Sign(failures.Count);
            return reply;
        }

        var isDue = isQuiet || readsBeforeFailure > MaxReadsBeforeFailure;
        var failure = failures.Where(call => awaited is null || call.IsUnordered).MinBy(call => call.Step?.Number);
        return isDue && failure is not null && failures.Remove(failure) ? failure : null;
    }
}
