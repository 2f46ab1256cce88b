using System.Buffers;
using Divvy.Rpc.Serialization;
using Google.Protobuf;
using Grpc.Core;

namespace Divvy.Rpc;

/// <summary>A method as the gRPC libraries know it: its name, and how its messages become bytes. They send and answer
/// every shape of call alike, so one object does for all of them.</summary>
internal static class WireMethod
{
    public static Method<TRequest, TResponse> Create<TRequest, TResponse>(
        string service,
        string name,
        MessageParser<TRequest> requests,
        MessageParser<TResponse> responses)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        new(MethodType.DuplexStreaming, service, name, MarshallerOf(requests), MarshallerOf(responses));

    private static Marshaller<T> MarshallerOf<T>(MessageParser<T> parser)
        where T : class, IMessage<T>, new() =>
        new(Write, context => parser.ParseFrom(context.PayloadAsReadOnlySequence()));

    private static void Write<T>(T message, SerializationContext context)
        where T : class, IMessage<T>, new()
    {
        var (head, tail) = (message as ISharesEncoding)?.Split() ?? (message, []);
        context.SetPayloadLength(MessageSize.Of(message));
        var output = context.GetBufferWriter();
        head.WriteTo(output);
        foreach (var part in tail)
            output.Write(part);
        context.Complete();
    }
}
