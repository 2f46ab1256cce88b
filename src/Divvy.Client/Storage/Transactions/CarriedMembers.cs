using System.Runtime.InteropServices;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;
using Divvy.Client.Shapes;

namespace Divvy.Client.Storage;

/// <summary>Keeps the members that only a later version knows while an object travels as an argument, a result or an
/// event. See "Members that a version does not know" in docs/guides/state.md.</summary>
internal static class CarriedMembers
{
    /// <summary>False: no value of the type can have such members.</summary>
    public static bool Apply<T>(ShapeCodec codec) => ObjectOrigins.HasRead && codec.Needs(typeof(T), Translation.Carry);

    /// <summary>Serializes a value once, because a query in it can have side effects.</summary>
    /// <param name="codec">The serializer of the namespace.</param>
    /// <param name="value">The value.</param>
    /// <param name="state">From <see cref="KeptMembers.Preview"/>, for a state that the objects may be part of.</param>
    /// <returns>Its JSON in the form of this build, and in the stored form with the unknown members of its objects. The
    /// latter is null if they have none.</returns>
    /// <exception cref="ShardStoreException">It is unclear which element the members belong to.</exception>
    public static (byte[] Own, byte[]? Whole) Write<T>(ShapeCodec codec, T value, MemberMerge? state)
    {
        var written = ((JsonCallSerializer)codec.Plain).Describe(value, runsQueries: false);
        var own = JsonMarshal.GetRawUtf8Value(written.Json).ToArray();
        var merge = (state ?? new([])).Within(codec.Scope);
        var merged = KeptMembers.Apply(merge, written, isUpdate: false, codec);
        var hasUnknownMembers = !own.AsSpan().SequenceEqual(merged);
        return (own, hasUnknownMembers ? codec.Translate(merged, typeof(T), Translation.Write).ToArray() : null);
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
