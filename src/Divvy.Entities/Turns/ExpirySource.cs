using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Records;

namespace Divvy.Entities.Turns;

/// <summary>Deletes an entity if it is still idle by the rule of this version. It runs no method.</summary>
internal sealed class ExpirySource : ITurnSource
{
    public Invocation Invocation { get; } = new();

    public TurnIdentity Identity => new(ValueNames.Idle, "");

    public bool KeepsEntity => false;

    public EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
    {
        var key = turn.KeyOf(ValueNames.Idle);
        if (view.Ahead(key) is not { } mark || turn.Hosted is not { Type.Traits.IdleMs: var idleMs })
            return new();
        var (usedUntilMs, nowMs) = (TurnChanges.CountOf(mark), turn.Context.NowMs);
        if (idleMs == 0)
            turn.Changes.Set(key.Name, null);
        else if (nowMs < usedUntilMs + idleMs)
            turn.Changes.Set(key.Name, IdleMark.Of(usedUntilMs, usedUntilMs + idleMs));
        else if (Has(ValueNames.Effect, turn, view) || Has(ValueNames.Parked, turn, view))
            turn.Changes.Set(key.Name, IdleMark.Of(usedUntilMs, nowMs + IdleMark.StepOf(idleMs)));
        else
            turn.Changes.DeletesEntity = true;
        return new();
    }

    public void End(EntityTurn turn, EntityReply reply)
    {
    }

    private static bool Has(string kind, EntityTurn turn, scoped in ShardView view) =>
        view.ListAhead(turn.KeyOf(kind)).Count > 0;
}
