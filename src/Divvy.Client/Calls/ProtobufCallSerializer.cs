using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;

namespace Divvy.Client.Calls;

/// <summary>A Protocol Buffers serializer. Requests and replies must be generated messages.</summary>
public sealed class ProtobufCallSerializer : IShardCallSerializer
{
    private readonly ConcurrentDictionary<Type, MessageParser> parsers = [];

    /// <exception cref="NotSupportedException">The type is not a generated message.</exception>
    public void Write<T>(IBufferWriter<byte> output, T value) =>
        (value as IMessage ?? throw NoMessage(typeof(T))).WriteTo(output);

    /// <exception cref="NotSupportedException">The type is not a generated message.</exception>
    public T Read<T>(ReadOnlySpan<byte> input) =>
        (T)parsers.GetOrAdd(typeof(T), static type => ParserOf(type)).ParseFrom(input);

    [UnconditionalSuppressMessage(
        "Trimming", "IL2070", Justification = "A message's generated descriptor keeps its public properties.")]
    private static MessageParser ParserOf(Type type) =>
        type.GetProperty("Parser")?.GetValue(null) as MessageParser ?? throw NoMessage(type);

    private static NotSupportedException NoMessage(Type type) =>
        new($"{type} is not a message that protoc generated, but calls use {nameof(ProtobufCallSerializer)}");
}
