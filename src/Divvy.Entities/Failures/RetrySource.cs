using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>An operator's order to try a parked message once more. A repeated order has no effect after a success.
/// </summary>
/// <param name="id">The parked message.</param>
/// <param name="loaded">Its invocation with the arguments from its parts; null: it has no parts.</param>
internal sealed class RetrySource(string id, Invocation? loaded) : WorkSource
{
    private Parked parked = null!;

    public override Invocation Invocation => loaded ?? parked.Message.Invocation;

    public override TurnIdentity Identity => TurnIdentity.Of(parked);

    /// <summary>Without a journal, only the receipts of its lane can tell which calls it has made.</summary>
    public override bool HasLeftLane => parked.IsJournaled;

    public override string? Trace => null;

    public override bool IsTimerGone => parked.IsTimerGone;

    public override Guid? EffectId => parked.EffectId;

    protected override Message Message => parked.Message;

    protected override WorkState State => WorkState.OfParked(parked) with { Phase = WorkPhase.Restarted };

    protected override Address? Sender => parked.Sender;

    protected override string TimeZone => parked.TimeZone;

    protected override StoredTimer? ParkedTimer => parked.Timer;

    protected override (string Id, string Origin) ParkedAs => (id, parked.Origin);

    public override EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
    {
        if (view.Ahead(turn.KeyOf(ValueKind.Retry, id)) is null)
            return new();
        if (view.Ahead(turn.KeyOf(ValueKind.Parked, id)) is not { } stored || IsCancelled(turn, view, stored))
        {
            turn.Changes.Delete(ValueKind.Retry, id);
            return new();
        }

        parked = Parked.Parser.ParseFrom(stored.Bytes);
        ContinueTimer(turn, view);
        return parked.Message.Effect is null ? null : Restart(turn, parked.Message);
    }

    public override EntityRequest ToRequest(EntityTurn turn) => Fire(turn, ValueKind.Retry, id);

    public override void ThrowIfDropped(EntityTurn turn, ShardTransaction transaction)
    {
        if (parked is not null && !transaction.Contains(turn.KeyOf(ValueKind.Parked, id)))
            throw new ShardStoreException(ShardStoreFailure.Unavailable, "An operator has dropped the work.");
    }

    protected override void Retry(EntityTurn turn, WorkTransition next, EntityReply reply) =>
        throw new InvalidOperationException("Work that an operator has retried gets only one attempt.");

    protected override void Remove(EntityTurn turn, EntityReply reply)
    {
        turn.Changes.Delete(ValueKind.Retry, id);
        turn.Changes.Delete(ValueKind.Parked, id);
    }

    private static bool IsCancelled(EntityTurn turn, scoped in ShardView view, StoredValue stored) =>
        view.Ahead(turn.KeyOf(ValueKind.Cleanup)) is { } cleanup
        && Cleanup.Parser.ParseFrom(cleanup.Bytes).Cancels(Parked.Parser.ParseFrom(stored.Bytes));

    /// <summary>Sets a timer that was parked whole, unless its name has been set since. It comes before the method,
    /// which may cancel or replace it, and a failure discards it.</summary>
    private void ContinueTimer(EntityTurn turn, scoped in ShardView view)
    {
        if (parked is not { Timer: not null, IsTimerGone: false } || Identity.TimerName is not { } name)
            return;
        if (view.Ahead(turn.KeyOf(ValueKind.Timer, name)) is not null)
            return;
        var timer = parked.Timer.Clone();
        timer.Message.Invocation = parked.Message.Invocation;
        turn.Changes.SetTimer(name, timer, TimerPolicy.DueOf(timer));
    }

    /// <summary>An effect runs outside of turns, so it is stored again. It keeps its identifier, and gets one attempt.
    /// </summary>
    private EntityReply Restart(EntityTurn turn, Message effect)
    {
        Remove(turn, new());
        effect.Effect.IsLastAttempt = true;
        effect.Effect.IsCancelled = false;
        var value = StoredValue.Due(effect.ToByteArray(), DueTimes.AtOnce(turn.Context.NowMs));
        turn.Changes.Set(EffectNames.Of(turn.Type, effect), value);
        return new();
    }
}
