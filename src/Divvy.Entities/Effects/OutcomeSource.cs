using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>The result or final failure of an effect, which has taken the effect's place in the store. The turn of its
/// handler deletes it, so it is applied once (E16 in docs/design/entities.md).</summary>
/// <param name="rest">The part of the value's name that follows the kind.</param>
internal sealed class OutcomeSource(string rest) : WorkSource
{
    private Message message = null!;

    public override TurnIdentity Identity => TurnIdentity.OfOutcome(rest, message);

    public override bool IsMessage => true;

    public override Guid? EffectId => Guid.Parse(EffectNames.IdOf(rest));

    protected override Message Message => message;

    protected override WorkState State => WorkState.OfEffect(message);

    protected override (string Id, string Origin) ParkedAs => (Parked.IdOf(rest), Parked.OriginOf(EffectId!.Value));

    public override EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
    {
        var key = turn.KeyOf(ValueKind.Effect, rest);
        if (view.Ahead(key) is not { } stored || (stored.DueMs > turn.Context.NowMs && !turn.IsResumed))
            return new();
        message = Message.Parser.ParseFrom(stored.Bytes);
        return message.Effect is null ? null : new();
    }

    public override EntityRequest ToRequest(EntityTurn turn) => Fire(turn, ValueKind.Effect, rest);

    protected override void Retry(EntityTurn turn, WorkTransition next, EntityReply reply) =>
        turn.Changes.SetDue(ValueKind.Effect, rest, next.Message, turn.Context.NowMs + next.DelayMs);

    protected override void Remove(EntityTurn turn, EntityReply reply) => turn.Changes.Delete(ValueKind.Effect, rest);
}
