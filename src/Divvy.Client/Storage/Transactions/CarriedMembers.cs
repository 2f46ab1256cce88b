using System.Runtime.InteropServices;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;
using Divvy.Client.Shapes;

namespace Divvy.Client.Storage;

/// <summary>Keeps the members that only a later version knows while an object travels as an argument, a result or an
/// event. See "Members that a version does not know" in docs/guides/state.md.</summary>
internal static class CarriedMembers
{
    /// <summary>Serializes a value with the unknown members of its objects. Null: they have none.</summary>
    /// <exception cref="ShardStoreException">It is unclear which element the members belong to.</exception>
    public static byte[]? TryWrite<T>(ShapeCodec codec, T value)
    {
        if (!ObjectOrigins.HasRead || value is null || !codec.Needs(typeof(T), Translation.Carry))
            return null;
        var written = ((JsonCallSerializer)codec.Plain).Describe(value);
        var merged = KeptMembers.Apply(MemberMerge.Within(codec.Scope), written, isUpdate: false, codec);
        return JsonMarshal.GetRawUtf8Value(written.Json).SequenceEqual(merged)
            ? null
            : codec.Translate(merged, typeof(T), Translation.Write).ToArray();
    }

    /// <summary>Reads a value, so that its objects keep their unknown members when they are stored or sent.</summary>
    /// <param name="codec">The serializer of the namespace.</param>
    /// <param name="json">The value in its stored form.</param>
    /// <param name="holder">What may store the objects, as in <see cref="KeptMembers"/>; null: nothing does.</param>
    public static T Read<T>(ShapeCodec codec, ReadOnlySpan<byte> json, object? holder)
    {
        var own = codec.Translate(json, typeof(T), Translation.Read);
        var value = codec.Plain.Read<T>(own);
        codec.FindMismatch(typeof(T), own, out var hasUnknownMembers);
        if (!hasUnknownMembers)
            return value;
        ((JsonCallSerializer)codec.Plain).NoteRead(value, own, codec.Scope);
        if (holder is not null)
            KeptMembers.Expect(holder);
        return value;
    }
}
