namespace Divvy.StorageFormats.Shapes;

/// <summary>The call that a timer, a message, an effect or parked work will make.</summary>
/// <param name="Sender">The class whose handlers get its outcome.</param>
/// <param name="Receiver">The class that has its method, unless it is an effect.</param>
/// <param name="Message">It has an invocation.</param>
internal sealed record StoredCall(string Sender, string Receiver, Message Message)
{
    /// <summary>The place of its arguments.</summary>
    public (PlaceKind Kind, string Owner, string Name) Target
    {
        get
        {
            var (effectClass, method) = EffectNames.Split(Message.Invocation);
            return method == Message.Invocation.Method
                ? (PlaceKind.Arguments, Receiver, Message.Invocation.SentMethod)
                : (PlaceKind.Effect, effectClass, method);
        }
    }

    /// <summary>Reads a value of an entity of a class. Null: it holds no call.</summary>
    /// <exception cref="Google.Protobuf.InvalidProtocolBufferException">The value is damaged.</exception>
    public static StoredCall? Read(string type, ValueKind kind, byte[] bytes)
    {
        switch (kind)
        {
            case ValueKind.Timer:
                return Of(type, type, StoredTimer.Parser.ParseFrom(bytes).Message);
            case ValueKind.Effect:
                return Of(type, type, Message.Parser.ParseFrom(bytes));
            case ValueKind.Parked:
                var parked = Parked.Parser.ParseFrom(bytes);
                return Of(parked.Sender?.Type ?? type, type, parked.Message);
            case ValueKind.Outbox:
                var envelope = Envelope.Parser.ParseFrom(bytes);
                return Of(type, envelope.Receiver?.Type ?? "", envelope.Message);
            default:
                return null;
        }
    }

    private static StoredCall? Of(string sender, string receiver, Message? message) =>
        message?.Invocation is null ? null : new(sender, receiver, message);
}
