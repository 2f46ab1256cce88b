using Divvy.Client.Calls;
using Divvy.Client.Framing;
using Divvy.Client.Shapes;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Serializes the application's arguments, replies and events.</summary>
internal static class Payloads
{
    public static ByteString ToBytes<T>(this IShardCallSerializer serializer, T value)
    {
        using var scratch = Scratch.Rent();
        serializer.Write(scratch, value);
        return ByteString.CopyFrom(scratch.Written);
    }

    /// <summary>Serializes a result or an event, with the members that this version does not know.</summary>
    public static ByteString ToWholeBytes<T>(this ShapeCodec codec, T value)
    {
        var (plain, whole) = codec.ToBothForms(value, codec);
        return whole ?? plain;
    }

    /// <summary>Serializes a value without and with the members that this version does not know. The latter is null if
    /// it has none.</summary>
    /// <param name="serializer">Writes the first form.</param>
    /// <param name="value">The value.</param>
    /// <param name="codec">Has the shapes of the versions; null: this process is no admitted instance.</param>
    public static (ByteString Plain, ByteString? Whole) ToBothForms<T>(
        this IShardCallSerializer serializer, T value, ShapeCodec? codec)
    {
        if (codec is null || !CarriedMembers.Apply<T>(codec))
            return (serializer.ToBytes(value), null);
        var state = EntityTurn.Current is { Context.Store: var store } turn && store.Codec.Scope == codec.Scope
            ? turn.RunningEntity?.PreviewState(store)
            : null;
        var (own, whole) = CarriedMembers.Write(codec, value, state);
        var plain = UnsafeByteOperations.UnsafeWrap(own);
        if (serializer is ShapeCodec)
            plain = codec.Translate(plain, typeof(T), Translation.Write);
        return (plain, whole is null ? null : UnsafeByteOperations.UnsafeWrap(whole));
    }

    /// <summary>Reads a result or an argument, which the current turn can store with all its members.</summary>
    public static T ReadWhole<T>(this ShapeCodec codec, ByteString json)
    {
        if (!codec.Needs(typeof(T), Translation.Carry))
            return codec.Read<T>(json.Span);
        var holder = EntityTurn.Current is { MayWrite: true } turn ? turn.RunningEntity : null;
        return CarriedMembers.Read<T>(codec, json.Span, holder);
    }

    public static ByteString Translate(this ShapeCodec codec, ByteString json, Type type, Translation direction) =>
        codec.Needs(type, direction) ? ByteString.CopyFrom(codec.Translate(json.Span, type, direction)) : json;

    /// <exception cref="EntityException">The argument is missing, or this version cannot read all of it.</exception>
    public static T ReadArgument<T>(this ShapeCodec codec, Invocation invocation, int index, string name)
    {
        try
        {
            if (index >= invocation.Arguments.Count)
                throw new InvalidDataException("It is missing. Give a parameter that you add a default value.");
            var bytes = invocation.Arguments[index].Span;
            if (typeof(T) == typeof(FinalFailure))
                return (T)(object)FinalFailure.FromBytes(bytes);
            bytes = codec.Translate(bytes, typeof(T), Translation.ReadArgument, invocation.LacksMarks);
            var value = codec.Plain.Read<T>(bytes);
            if ((codec.Plain as JsonCallSerializer)?.FindUnknownMember<T>(bytes) is { } member)
                throw new InvalidDataException($"The owner's version does not know its member '{member}'.");
            return invocation.FindWhole(index) is { } whole ? codec.ReadWhole<T>(whole) : value;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            var error = $"The argument '{name}' cannot be read. {failure.SafeMessage()}";
            throw new EntityException(error, EntityReply.Failed(Outcome.Unreadable, error), mayHaveRun: false);
        }
    }
}
