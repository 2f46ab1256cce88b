using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Records;
using Google.Protobuf;

namespace Divvy.Entities.Turns;

/// <summary>An operator's order to try a parked message once more. A repeated order has no effect after a success.
/// </summary>
/// <param name="id">The parked message.</param>
/// <param name="loaded">Its invocation with the arguments from its parts; null: it has no parts.</param>
internal sealed class RetrySource(string id, Invocation? loaded) : ITurnSource
{
    private Parked parked = null!;

    public Invocation Invocation => loaded ?? parked.Message.Invocation;

    public TurnIdentity Identity => TurnIdentity.Of(parked);

    /// <summary>Without a journal, only the receipts of its lane can tell which calls it has made.</summary>
    public bool HasLeftLane => parked.IsJournaled;

    public EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
    {
        if (view.Ahead(turn.KeyOf(ValueNames.Retry, id)) is null)
            return new();
        if (view.Ahead(turn.KeyOf(ValueNames.Parked, id)) is not { } stored)
        {
            turn.Changes.Delete(ValueNames.Retry, id);
            return new();
        }

        parked = Parked.Parser.ParseFrom(stored.Bytes);
        return parked.Message.Effect is null ? null : Restart(turn, parked.Message);
    }

    public void End(EntityTurn turn, EntityReply reply)
    {
        turn.Changes.Delete(ValueNames.Retry, id);
        if (reply.IsDone)
            turn.Changes.Delete(ValueNames.Parked, id);
        else
            Parking.Park(turn, id, parked.Message, reply, parked.Origin);
    }

    /// <summary>An effect runs outside of turns, so it is stored again. It keeps its identifier, and gets one attempt.
    /// </summary>
    private EntityReply Restart(EntityTurn turn, Message effect)
    {
        turn.Changes.Delete(ValueNames.Retry, id);
        turn.Changes.Delete(ValueNames.Parked, id);
        effect.Effect.IsLastAttempt = true;
        effect.Effect.IsCancelled = false;
        turn.Changes.Set(EffectNames.Of(turn.Type, effect), StoredValue.Due(effect.ToByteArray()));
        return new();
    }
}
