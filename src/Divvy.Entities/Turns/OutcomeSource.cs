using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Records;

namespace Divvy.Entities.Turns;

/// <summary>The result or final failure of an effect, which has taken the effect's place in the store. The turn of its
/// handler deletes it, so it is applied once (E16 in docs/design/entities.md).</summary>
/// <param name="rest">The part of the value's name that follows the kind.</param>
internal sealed class OutcomeSource(string rest) : ITurnSource
{
    private Message message = null!;

    public Invocation Invocation => message.Invocation;

    public TurnIdentity Identity => new($"{ValueNames.Effect}:{EffectNames.LaneOf(rest)}", message.Position);

    public bool IsMessage => true;

    public string? Trace => message.Trace is "" ? null : message.Trace;

    public EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
    {
        var key = turn.KeyOf(ValueNames.Effect, rest);
        if (view.Ahead(key) is not { } stored || stored.DueMs > turn.Context.NowMs)
            return new();
        message = Message.Parser.ParseFrom(stored.Bytes);
        return message.Effect is null ? null : new();
    }

    public void End(EntityTurn turn, EntityReply reply)
    {
        var nowMs = turn.Context.NowMs;
        if (!reply.IsDone && Parking.RetryDelayMs(turn, message, reply) is { } delayMs)
        {
            var failed = FailedAttempts.Add(message, reply, nowMs);
            turn.Changes.SetDue(ValueNames.Effect, rest, failed, nowMs + delayMs);
            return;
        }

        turn.Changes.Delete(ValueNames.Effect, rest);
        if (!reply.IsDone)
            Parking.Park(turn, Parking.IdOf(rest), message, reply, $"effect {Guid.Parse(EffectNames.IdOf(rest))}");
    }
}
