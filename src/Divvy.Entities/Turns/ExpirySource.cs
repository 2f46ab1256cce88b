using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Records;

namespace Divvy.Entities.Turns;

/// <summary>Deletes an entity if it is still idle by the rule of this version, or starts its idle time if it has
/// none. It runs no method.</summary>
internal sealed class ExpirySource : ITurnSource
{
    /// <summary>When to look again at an entity whose class this version lacks.</summary>
    private const long UnhostedCheckMs = 24 * 60 * 60 * 1000;

    /// <summary>Values whose handlers, or whose retry by an operator, would need the state.</summary>
    private static readonly string[] workKinds =
        [ValueNames.Effect, ValueNames.Parked, ValueNames.Outbox, ValueNames.Bundle];

    public Invocation Invocation { get; } = new();

    public TurnIdentity Identity => new(ValueNames.Idle, "");

    public bool KeepsEntity => false;

    public EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
    {
        var key = turn.KeyOf(ValueNames.Idle);
        if (view.Ahead(key) is not { } mark)
        {
            if (IdleMark.IdleMsOf(turn) > 0 && view.Ahead(new(turn.Key, turn.Type)) is not null)
                turn.Changes.Set(key.Name, IdleMark.UsedNow(turn));
            return new();
        }

        var usedUntilMs = TurnChanges.CountOf(mark);
        var nowMs = turn.Context.NowMs;
        if (turn.Hosted?.Type.Traits.IdleMs is not { } idleMs)
            turn.Changes.Set(key.Name, IdleMark.Of(usedUntilMs, nowMs + UnhostedCheckMs));
        else if (idleMs == 0)
            turn.Changes.Set(key.Name, null);
        else if (nowMs < usedUntilMs + idleMs)
            turn.Changes.Set(key.Name, IdleMark.Of(usedUntilMs, usedUntilMs + idleMs));
        else if (HasWork(turn, view))
            turn.Changes.Set(key.Name, IdleMark.Of(usedUntilMs, nowMs + IdleMark.StepOf(idleMs)));
        else
            turn.Changes.DeletesEntity = true;
        return new();
    }

    public void End(EntityTurn turn, EntityReply reply)
    {
    }

    private static bool HasWork(EntityTurn turn, scoped in ShardView view)
    {
        foreach (var kind in workKinds)
        {
            if (view.ListAhead(turn.KeyOf(kind)).Count > 0)
                return true;
        }

        return false;
    }
}
