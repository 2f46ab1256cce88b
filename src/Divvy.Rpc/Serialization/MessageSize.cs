using Google.Protobuf;

namespace Divvy.Rpc.Serialization;

/// <summary>The encoded size of a message, without walking what is <see cref="ISharesEncoding">shared</see>.</summary>
internal static class MessageSize
{
    public static int Of(IMessage message) => (message as ISharesEncoding)?.Split() is var (head, tail)
        ? head.CalculateSize() + tail.Sum(part => part.Length)
        : message.CalculateSize();
}
