using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text.Json;
using Divvy.Client.Calls;
using Divvy.Client.Shapes;
using Divvy.Core.Keys;
using Divvy.StorageFormats;
using Divvy.StorageFormats.Shapes;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Computes the <see cref="CallSketch"/> of a call. The elements of a collection share a path, enums count by
/// their names, and computed members do not count. Sketches are stored, so its results must never change.</summary>
internal sealed class SketchWriter(bool sorts)
{
    private const ulong Present = 1;

    private readonly SortedList<uint, ulong> digests = [];

    /// <summary>It has met a set or dictionary that has more than one order.</summary>
    private bool hasUnordered;

    /// <summary>Returns an empty sketch if the types are not known, or the arguments do not fit them. The second result
    /// is the <see cref="CallIdentity.SortedSketch"/>.</summary>
    /// <param name="subject">All that identifies the call apart from its arguments.</param>
    /// <param name="invocation">The arguments.</param>
    /// <param name="parameters">Their types; null: they are not known.</param>
    /// <param name="serializer">A <see cref="ShapeCodec"/> if the arguments are in their stored form.</param>
    public static (ByteString Sketch, ByteString Sorted) Write(
        string subject, Invocation invocation, IReadOnlyList<StoredMember>? parameters, IShardCallSerializer serializer)
    {
        var writer = new SketchWriter(sorts: false);
        var sketch = writer.WriteCall(subject, invocation, parameters, serializer);
        if (!writer.hasUnordered)
            return (sketch, ByteString.Empty);
        var sorted = new SketchWriter(sorts: true).WriteCall(subject, invocation, parameters, serializer);
        return (sketch, sorted == sketch ? ByteString.Empty : sorted);
    }

    private ByteString WriteCall(
        string subject, Invocation invocation, IReadOnlyList<StoredMember>? parameters, IShardCallSerializer serializer)
    {
        if (parameters is null)
            return ByteString.Empty;
        var codec = serializer as ShapeCodec;
        var plans = SketchPlans.For(codec?.Plain ?? serializer);
        try
        {
            for (var index = 0; index < invocation.Arguments.Count; index++)
            {
                var bytes = invocation.Arguments[index].Memory;
                var type = index < parameters.Count ? parameters[index].Type : null;
                if (type is not null && codec?.Needs(type, Translation.ReadArgument) == true)
                    bytes = codec.Translate(bytes.Span, type, Translation.ReadArgument).ToArray();
                AddArgument((ulong)index, bytes, type is null ? plans.Opaque : plans.Of(type));
            }
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The method reports an argument that cannot be read, or whose migration throws.
            return ByteString.Empty;
        }
        return CallSketch.Of(KeyHash.Of(subject), digests);
    }

    private static ulong Mix(ulong first, ulong second)
    {
        Span<byte> both = stackalloc byte[2 * sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(both, first);
        BinaryPrimitives.WriteUInt64LittleEndian(both[sizeof(ulong)..], second);
        return KeyHash.Of(both);
    }

    private static ulong HashOf(JsonElement json) => KeyHash.Of(JsonMarshal.GetRawUtf8Value(json));

    private static ulong HashOfName(JsonProperty member) => KeyHash.Of(JsonMarshal.GetRawUtf8PropertyName(member));

    private IEnumerable<T> InOrder<T>(IEnumerable<T> items, Func<T, ulong> hashOf)
    {
        hasUnordered |= items.Skip(1).Any();
        return sorts ? items.OrderBy(hashOf) : items;
    }

    private void Add(ulong path, ulong value)
    {
        if (digests.IndexOfKey((uint)path) is >= 0 and var index)
            digests.SetValueAtIndex(index, Mix(digests.GetValueAtIndex(index), value));
        else if (digests.Count <= CallSketch.MaxPaths)
            digests.Add((uint)path, Mix(path, value));
    }

    private void AddArgument(ulong position, ReadOnlyMemory<byte> bytes, SketchPlan plan)
    {
        if (plan.Shape.Kind is TypeKind.Opaque or TypeKind.Any or TypeKind.Boolean or TypeKind.Number or TypeKind.Text)
        {
            Add(Mix(position, plan.Form), KeyHash.Of(bytes.Span));
            return;
        }
        using var document = JsonDocument.Parse(bytes);
        AddValue(position, document.RootElement, plan);
    }

    private void AddValue(ulong position, JsonElement json, SketchPlan plan)
    {
        var path = Mix(position, plan.Form);
        switch (plan.Shape.Kind, json.ValueKind)
        {
            case (TypeKind.Object, JsonValueKind.Object):
                AddObject(path, json, plan);
                break;
            case (TypeKind.List, JsonValueKind.Array):
                Add(path, (ulong)json.GetArrayLength());
                var isSet = plan.Shape.Form == TypeShape.Set;
                foreach (var element in isSet ? InOrder(json.EnumerateArray(), HashOf) : json.EnumerateArray())
                    AddValue(path, element, plan.Element);
                break;
            case (TypeKind.Dictionary, JsonValueKind.Object):
                Add(path, (ulong)json.GetPropertyCount());
                foreach (var entry in InOrder(json.EnumerateObject(), HashOfName))
                {
                    Add(path, HashOfName(entry));
                    AddValue(path, entry.Value, plan.Element);
                }
                break;
            case (TypeKind.Enum or TypeKind.Flags, JsonValueKind.Number) when json.TryGetInt64(out var number):
                Add(path, plan.HashNames(number));
                break;
            case (TypeKind.Enum or TypeKind.Flags, JsonValueKind.Number) when json.TryGetUInt64(out var unsigned):
                Add(path, plan.HashNames((long)unsigned));
                break;
            case (TypeKind.Names, JsonValueKind.String):
                // The names of flags are written in the order of their numbers.
                Add(path, json.GetString()!.Split(", ").Aggregate(0UL, (sum, name) => sum + KeyHash.Of(name)));
                break;
            default:
                Add(path, HashOf(json));
                break;
        }
    }

    private void AddObject(ulong path, JsonElement json, SketchPlan plan)
    {
        var derived = plan.Shape.DerivedNameOf(json);
        Add(path, derived is null ? Present : KeyHash.Of(derived));
        if (derived is not null)
        {
            plan = plan.Derived(derived);
            path = Mix(path, KeyHash.Of(derived));
        }
        // The values at such a path alone would not show which objects have them.
        foreach (var member in plan.Omissible)
            Add(Mix(PositionOf(member), member.Plan.Form), Present);
        foreach (var property in json.EnumerateObject())
        {
            if (!plan.Members.TryGetValue(property.Name, out var member))
                AddUnknown(path, property, plan);
            else if (member.Counts(property.Value))
                AddValue(PositionOf(member), property.Value, member.Plan);
        }

        ulong PositionOf(SketchPlan.Member member) => Mix(path, member.NameHash + (member.Shape.IsOmissible ? 1U : 0U));
    }

    /// <summary>Another version's member has a path of its own. Extension data is a part of its object.</summary>
    private void AddUnknown(ulong path, JsonProperty member, SketchPlan plan)
    {
        var name = HashOfName(member);
        Add(plan.HasExtensionData ? path : Mix(path, name), Mix(name, HashOf(member.Value)));
    }
}
