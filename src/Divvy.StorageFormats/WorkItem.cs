using Google.Protobuf;

namespace Divvy.StorageFormats;

/// <summary>A stored message, effect or parked piece of work, as operators count it.</summary>
/// <param name="Group">What it is counted with.</param>
/// <param name="SinceMs">When it was parked, or else when it was sent, as Unix time; 0: unknown.</param>
/// <param name="Count">More than 1 for the messages in an entity's bundles.</param>
internal readonly record struct WorkItem(WorkGroup Group, long SinceMs, long Count = 1)
{
    private static readonly long LatestMs = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Null: the value is something else, is malformed, or is a dropped message.</summary>
    public static WorkItem? Of(string name, ReadOnlySpan<byte> bytes)
    {
        if (!Bookkeeping.IsWork(name) || ValueNames.Parse(name) is not var (type, kind, _))
            return null;
        try
        {
            return kind switch
            {
                ValueKind.Parked => OfParked(type, Parked.Parser.ParseFrom(bytes)),
                ValueKind.Outbox => OfMessage(type, Envelope.Parser.ParseFrom(bytes)),
                ValueKind.Effect => OfEffect(type, Message.Parser.ParseFrom(bytes)),
                ValueKind.Bundle => OfBundles(type, BundleQueue.Parser.ParseFrom(bytes)),
                _ => null,
            };
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Null: it is malformed, or an operator has dropped it.</summary>
    public static WorkItem? OfMessage(string type, Envelope envelope) =>
        OfPending(WorkGroup.Message, type, envelope.Message, $"{envelope.Receiver?.Type}.");

    /// <summary>Of an effect, or of the outcome that has taken its place. Null: it is malformed.</summary>
    public static WorkItem? OfEffect(string type, Message effect) => OfPending(WorkGroup.Effect, type, effect, "");

    private static WorkItem? OfParked(string type, Parked parked)
    {
        if (parked.Message is not { Invocation: not null } message)
            return null;
        var isTimer = parked.Origin.StartsWith("timer ", StringComparison.Ordinal);
        var kindOfTurn = isTimer ? WorkGroup.Timer : WorkGroup.Message;
        var kind = message.Effect is null ? kindOfTurn : WorkGroup.Effect;
        var group = new WorkGroup(WorkGroup.Parked, kind, type, MethodOf(message), WorkGroup.CauseOf(message.Error));
        return new(group, Math.Clamp(parked.ParkedMs, 0, LatestMs));
    }

    private static WorkItem? OfPending(string kind, string type, Message? message, string methodPrefix)
    {
        if (message?.Invocation is not { IsDropped: false })
            return null;
        var method = methodPrefix + MethodOf(message);
        var group = message.Attempts > 0
            ? new WorkGroup(WorkGroup.Retrying, kind, type, method, WorkGroup.CauseOf(message.Error))
            : new WorkGroup(WorkGroup.Waiting, kind, type, method, "");
        return new(group, SentMsOf(message));
    }

    private static WorkItem OfBundles(string type, BundleQueue queue) =>
        new(new(WorkGroup.Waiting, WorkGroup.Message, type, "", ""), 0, queue.Count);

    private static string MethodOf(Message message) => message.Invocation.Method.Replace('/', '.');

    /// <summary>Positions follow the sender's clock.</summary>
    private static long SentMsOf(Message message)
    {
        var sinceEpoch = message.PositionTicks - DateTimeOffset.UnixEpoch.Ticks;
        return Math.Clamp(sinceEpoch / TimeSpan.TicksPerMillisecond, 0, LatestMs);
    }
}
