using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>Decides for each call of a run whether it gets a recorded reply, is sent, or waits, and adds it to the
/// journal (E13 in docs/design/entities.md). Reads no clock, sends nothing, not thread-safe.</summary>
/// <param name="journal">What this and earlier runs have done.</param>
/// <param name="replies">Gets the calls that have a reply or a failure.</param>
/// <param name="describe">Describes a new call of a method that can change something.</param>
internal sealed class CallMatcher(Journal journal, ReplyQueue replies, Func<OutgoingCall, CallNames, Intent> describe)
{
    private readonly CallNames names = new(journal);

    /// <summary>New changes, which are allowed only when the run has made all recorded ones.</summary>
    private readonly Queue<PendingReply> waiting = [];

    private List<PendingReply>? toSend;

    /// <summary>The waits of the code so far.</summary>
    public Waits Waits { get; set; }

    /// <summary>How many calls are to be sent, and have not left yet.</summary>
    public int Unsent { get; private set; }

    public PendingReply? FirstWaiting => waiting.TryPeek(out var first) ? first : null;

    /// <summary>Whether a new change waits for a recorded one, and no reply is on its way.</summary>
    public bool IsStalled => waiting.Count > 0 && replies.InFlight == 0;

    /// <summary>Takes a call that the code makes. False: its recorded reply was too large to keep.</summary>
    public bool TryAdd(PendingReply call)
    {
        if (!call.Call.IsReadOnly)
            call.Call = names.Number(call.Call);
        call.Recorded = journal.Match(call.Identity);
        switch (call.Recorded)
        {
            // A long list is read again. If it has changed, the calls that depend on it do not match.
            case { IsLost: true } when call.IsList:
                Send(call, step: null);
                break;
            case { IsLost: true }:
                return false;
            case { Reply: not null }:
                replies.AddRecorded(call, Waits.Timeouts);
                break;
            default:
                Begin(call);
                break;
        }

        if (journal.UnmatchedEffects > 0)
            return true;
        replies.TakeUndecided(Waits.Timeouts).ForEach(Begin);
        while (waiting.TryDequeue(out var next))
            Begin(next);
        return true;
    }

    /// <summary>The owner's version of a method that was read is not read-only.</summary>
    public void BeginAsChange(PendingReply call)
    {
        call.Call = names.Number(call.Call with { IsReadOnly = false });
        call.Recorded = call.Step;
        Begin(call);
    }

    /// <summary>The run is over or stopped, so no call or reply waits any longer.</summary>
    /// <param name="reject">Returns the failure of a call that is not made.</param>
    public void Open(Func<OutgoingCall, Exception> reject)
    {
        replies.IsOpen = true;
        while (waiting.TryDequeue(out var call))
            replies.AddFailed(call, reject(call.Call));
    }

    /// <summary>The calls that are to be sent now; null: there are none.</summary>
    public List<PendingReply>? TakeToSend() => Interlocked.Exchange(ref toSend, null);

    public void NoteLeft() => Unsent--;

    /// <summary>Begins a call for which the journal has no reply that counts.</summary>
    private void Begin(PendingReply call)
    {
        if (call.Recorded is { MayHaveEffect: true } open)
        {
            // The earlier run may have sent this call. Under its stored intent, the callee recognizes it as a retry.
            call.IsResent = true;
            Send(call, open);
        }
        else if (call.Call.IsReadOnly)
        {
            Send(call, journal.AddRead(call.Identity, call.Recorded));
        }
        else if (call.Call.Operation is not null && journal.Pages.IsOfOlderVersion)
        {
            // That version has not recorded such a request, so it is no sign of another path.
            Send(call, step: null);
        }
        else if (journal.UnmatchedEffects > 0)
        {
            waiting.Enqueue(call);
        }
        else
        {
            BeginChange(call);
        }
    }

    private void BeginChange(PendingReply call)
    {
        Intent intent;
        try
        {
            call.Cancellation.ThrowIfCancellationRequested();
            journal.Release(call.Recorded);
            intent = call.Call.Operation is null
                ? describe(call.Call, names)
                : new() { Once = new(), Number = call.Call.Transport.Random.NextInt64() };
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            replies.AddFailed(call, failure);
            return;
        }

        Send(call, journal.AddIntent(intent, call.Identity, Waits.Outside > 0, call.Recorded));
    }

    private void Send(PendingReply call, JournalStep? step)
    {
        call.Step = step;
        call.Reply = null;
        replies.NoteSent(call);
        Unsent++;
        (toSend ??= []).Add(call);
    }
}
