using Divvy.Entities.Protocol;
using Divvy.Records;

namespace Divvy.Entities.Turns;

/// <summary>Keeps a message or timer that has failed its last attempt for an operator.</summary>
internal static class Parking
{
    private const int IdLength = 16;

    public static string IdOf(string text) => ValueNames.Digest(text)[..IdLength];

    public static Message Failed(Message message, EntityReply failure) =>
        new(message) { Attempts = message.Attempts + 1, Error = failure.Cause };

    public static void Park(EntityTurn turn, string id, Message message, EntityReply failure, string origin)
    {
        var failed = Failed(message, failure);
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
        EntityTelemetry.Parks(turn, id, failed);
    }
}
