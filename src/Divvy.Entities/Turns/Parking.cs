using Divvy.Entities.Protocol;
using Divvy.Records;

namespace Divvy.Entities.Turns;

/// <summary>Ends a message or timer that has failed its last attempt. Its sender's handler gets the failure, or else it
/// is kept for an operator (E17 in docs/design/entities.md).</summary>
internal static class Parking
{
    private const int IdLength = 16;

    public static string IdOf(string text) => ValueNames.Digest(text)[..IdLength];

    /// <summary>The delay before the turn that has failed runs again; null: its failure is final.</summary>
    public static long? RetryDelayMs(EntityTurn turn, Message message, EntityReply failure) =>
        (turn.Method?.Failures ?? FailurePolicy.None).DelayMs(message, failure, turn.Context);

    /// <summary>Sends the failure to the message's handler, with the changes of the turn. False: it has no handler, or
    /// that message would be too large.</summary>
    public static bool TryHandOver(EntityTurn turn, Message message, EntityReply failure, Address sender)
    {
        if (message.OnFailure is not { } handler)
            return false;
        var outcome = FinalFailure.Of(FailedAttempts.Add(message, failure, turn.Context.NowMs), failure);
        var reply = handler.ToMessage(outcome.ToBytes(), message);
        if (!turn.Context.CanStore(reply))
            return false;
        turn.Calls?.Abandon();
        turn.Changes.Send(new() { Receiver = sender, Message = reply });
        return true;
    }

    public static void Park(EntityTurn turn, string id, Message message, EntityReply failure, string origin)
    {
        var failed = FailedAttempts.Add(message, failure, turn.Context.NowMs);
        var identity = turn.Source.Identity;
        var parked = new Parked
        {
            Message = failed,
            Origin = origin,
            ParkedMs = turn.Context.NowMs,
            Lane = identity.Lane,
            Id = identity.Id,
            IsJournaled = turn.Source is not RetrySource || turn.Source.HasLeftLane,
        };
        if (!turn.Source.HasLeftLane)
            turn.Calls?.LeaveLane();
        turn.Changes.Set(ValueNames.Parked, id, parked, 0);
        EntityTelemetry.Parks(turn.Context, new() { Type = turn.Type, Key = turn.Key }, id, failed);
    }
}
