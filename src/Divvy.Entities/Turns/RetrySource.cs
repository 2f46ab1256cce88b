using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Records;

namespace Divvy.Entities.Turns;

/// <summary>An operator's order to try a parked message once more. A repeated order has no effect after a success.
/// </summary>
internal sealed class RetrySource(string id) : ITurnSource
{
    private Parked parked = null!;

    public Invocation Invocation => parked.Message.Invocation;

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
        return null;
    }

    public void End(EntityTurn turn, EntityReply reply)
    {
        turn.Changes.Delete(ValueNames.Retry, id);
        if (reply.IsDone)
            turn.Changes.Delete(ValueNames.Parked, id);
        else
            Parking.Park(turn, id, parked.Message, reply, parked.Origin);
    }
}
