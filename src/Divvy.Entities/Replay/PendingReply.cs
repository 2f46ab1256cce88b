using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>A call that the code has made, and whose reply it has not got yet.</summary>
internal sealed class PendingReply(OutgoingCall call, CallIdentity identity, CancellationToken cancellation)
{
    private readonly TaskCompletionSource<EntityReply> given = new();

    public OutgoingCall Call { get; set; } = call;

    public CallIdentity Identity => identity;

    /// <summary>Whether it reads something that can be long, such as keys or events.</summary>
    public bool IsList => Call is { Operation: not null, IsReadOnly: true };

    /// <summary>Whether it waits for events, which may never come.</summary>
    public bool IsPoll => Call.Request is { HasEventsAfter: true };

    public CancellationToken Cancellation => cancellation;

    public Task<EntityReply> Given => given.Task;

    /// <summary>The step that gets the reply; null: the reply is not to be recorded.</summary>
    public JournalStep? Step { get; set; }

    /// <summary>The step of an earlier run that it has matched.</summary>
    public JournalStep? Recorded { get; set; }

    /// <summary>An earlier run may have sent it.</summary>
    public bool IsResent { get; set; }

    public EntityReply? Reply { get; set; }

    /// <summary>What the code gets if there is no reply.</summary>
    public Exception? Failure { get; set; }

    /// <summary>The <see cref="Waits.Timeouts"/> when the code made it.</summary>
    public int HeldSince { get; set; }

    /// <summary>Continues the code that awaits it.</summary>
    public void Give()
    {
        if (Failure is null)
            given.SetResult(Reply!);
        else if (cancellation.IsCancellationRequested)
            given.SetCanceled(cancellation);
        else
            given.SetException(Failure);
    }
}
