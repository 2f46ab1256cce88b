using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>One message of a delivery, which is applied once and in order (E6, E11 in
/// docs/design/entities.md).</summary>
/// <remarks><para>The receiver keeps a mark for each sender: the position of the last message that it has applied or
/// parked. Whatever the mark does not cover is new (<see cref="Marks"/>).</para>
/// <para>A mark may be dropped only when no repeat can arrive. So the receiver later probes the sender, and lets the
/// mark expire once the sender has deleted those messages. A delivery that was sent before that is too old by then.
/// </para></remarks>
/// <param name="delivery">The messages.</param>
/// <param name="index">Which of them.</param>
/// <param name="sender">The digest of their sender.</param>
/// <param name="invocation">That of the message, with the arguments from its parts if it has any.</param>
internal sealed class MessageSource(Delivery delivery, int index, string sender, Invocation invocation) : WorkSource
{
    /// <summary>The age, by either clock, from which a delivery is rejected.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(2);

    public static readonly TimeSpan ProbeAfter = TimeSpan.FromSeconds(30);

    private readonly Message message = AsSent(delivery.Messages[index]);

    /// <summary>The mark as it was when the turn began.</summary>
    private Mark? mark;

    public override Invocation Invocation => invocation;

    public override TurnIdentity Identity => new(sender, message.Position);

    public override bool IsMessage => true;

    public override string Sublane => mark!.NameRangeFor(delivery.Reader, message.Position);

    /// <summary>It has failed its last attempt, and is parked or handed to its sender's handler.</summary>
    public bool HasFailedFinally { get; private set; }

    /// <summary>It was applied or parked before.</summary>
    public bool IsRepeat { get; private set; }

    protected override Message Message => message;

    protected override WorkState State => WorkState.OfMessage(message);

    protected override Address Sender => delivery.Sender;

    protected override (string Id, string Origin) ParkedAs => (ParkedIdOf(sender, message.Position), Sender.Text);

    public static string ParkedIdOf(string sender, string position) => Parked.IdOf($"{sender}/{position}");

    public override EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
    {
        mark = Marks.Read(view.Ahead(turn.KeyOf(ValueKind.Mark, sender)));
        // This comes first, because a repeat in another range says nothing about the messages before it.
        if (!mark.CoversFirst(delivery.Messages, index))
            return EntityReply.Failed(Outcome.Unavailable, "The write of the message before has failed.");
        IsRepeat = mark.Covers(message.Position);
        if (IsRepeat)
            return new();
        var age = TimeSpan.FromMilliseconds(turn.Context.NowMs - delivery.SentMs);
        if (age.Duration() < MaxAge)
            return invocation.IsDropped ? Drop(turn, view) : null;
        return EntityReply.Failed(
            Outcome.Unavailable, $"The delivery is {age.TotalSeconds:0} s old, or the clocks differ by that much.");
    }

    public override EntityRequest ToRequest(EntityTurn turn) => new()
    {
        Delivery = new()
        {
            Sender = delivery.Sender,
            Messages = { message },
            KeepMs = delivery.KeepMs,
            Reader = delivery.Reader,
        },
    };

    /// <summary>The sender stores the attempt.</summary>
    protected override void Retry(EntityTurn turn, WorkTransition next, EntityReply reply) =>
        reply.RetryAfterMs = next.DelayMs;

    protected override void Remove(EntityTurn turn, EntityReply reply)
    {
        var context = turn.Context;
        HasFailedFinally = !reply.IsDone;
        var next = mark!.With(delivery.Reader, message.Position);
        next.Sender = delivery.Sender;
        if (delivery.KeepMs > 0)
        {
            var expiresMs = context.ExpiryAfter(TimeSpan.FromMilliseconds(delivery.KeepMs), turn.Key);
            turn.Changes.Set(ValueKind.Mark, sender, next, expiresMs);
        }
        else
        {
            turn.Changes.SetDue(ValueKind.Mark, sender, next, context.ExpiryAfter(ProbeAfter, turn.Key));
        }
    }

    private static Message AsSent(Message delivered)
    {
        if (delivered.Invocation is not { IsDropped: true } dropped)
            return delivered;
        var sent = delivered.Clone();
        sent.Invocation.Method = dropped.SentMethod;
        return sent;
    }

    /// <summary>Ends a message that an operator has dropped at its sender (<see cref="PendingDrops"/>). The mark moves
    /// as after a last attempt, so no delivery that is still in flight can apply it.</summary>
    private EntityReply Drop(EntityTurn turn, scoped in ShardView view)
    {
        var journal = new StoredJournal(turn.Key, Identity.JournalName(turn.Type));
        Withdraw(turn, isHalfDone: view.Ahead(journal.PageAt(0)) is not null, skipsHandler: false);
        var reply = EntityReply.Failed(Outcome.MethodFailed, DroppedWork.Reason);
        Remove(turn, reply);
        return reply;
    }
}
