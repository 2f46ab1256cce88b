using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Client.Calls.Json;

/// <summary>Writes a changed value together with the members that were stored for it and that this version does not
/// know. See "Changing a type" in docs/guides/state.md. Immutable.</summary>
/// <remarks>The serializer first writes the value as usual. <see cref="PartMatcher"/> then finds the stored part that
/// each of its objects continues, and that part's unknown members are copied as they are.</remarks>
internal sealed class MemberMerge
{
    /// <summary>The serializer has already applied its own limit.</summary>
    private const int MaxDepth = 1000;

    private readonly JsonElement stored;
    private readonly ObjectOrigins origins;

    /// <param name="stored">What the write replaces; empty if that has no unknown members.</param>
    public MemberMerge(ReadOnlySpan<byte> stored)
        : this(stored.IsEmpty ? default : Parse(stored), new ObjectOrigins())
    {
    }

    private MemberMerge(JsonElement stored, ObjectOrigins origins)
    {
        this.stored = stored;
        this.origins = origins;
    }

    public static JsonElement Parse(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
        return JsonElement.ParseValue(ref reader);
    }

    /// <summary>The merge for a value that replaces none. Its objects can be those that this merge knows, or any that
    /// were read in a scope.</summary>
    public MemberMerge Within(object scope) => new(default, origins.Within(scope));

    /// <summary>The merge for the next write of a value that stays in memory; null if it needs none.</summary>
    public static MemberMerge? Following(WrittenPart written, byte[] merged)
    {
        if (JsonMarshal.GetRawUtf8Value(written.Json).SequenceEqual(merged))
            return null;
        var json = Parse(merged);
        return new(json, ObjectOrigins.OfWritten(written, new StoredPart("", json, written.Shape!)));
    }

    /// <summary>Returns the JSON to store.</summary>
    /// <param name="written">The changed value.</param>
    /// <param name="isUpdate">The value is known to be computed from the stored one.</param>
    /// <param name="hasHistory">The recorded shapes show that no member was renamed.</param>
    /// <exception cref="InvalidDataException">It is unclear which element some members belong to.</exception>
    public byte[] Apply(WrittenPart written, bool isUpdate, bool hasHistory = false)
    {
        var output = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(output);
        var former = RootLike(written);
        var matcher = new PartMatcher(written, former, origins) { HasHistory = hasHistory };
        Write(writer, matcher, written, matcher.Match(written, former, isUpdate));
        writer.Flush();
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Null if the stored value is of another kind or derived type.</summary>
    private StoredPart? RootLike(WrittenPart written)
    {
        if (written.Shape is not { } shape || stored.ValueKind != written.Json.ValueKind)
            return null;
        var isSameType = shape.Discriminator is not { } name || TextOf(stored, name) == TextOf(written.Json, name);
        return isSameType ? new StoredPart("", stored, shape) : null;
    }

    private static string? TextOf(JsonElement json, string name) =>
        json.TryGetProperty(name, out var value) ? value.GetRawText() : null;

    private static void Write(Utf8JsonWriter writer, PartMatcher matcher, WrittenPart part, StoredPart? former)
    {
        if (part.Shape is null)
            Copy(writer, part.Json);
        else if (part.Json.ValueKind == JsonValueKind.Array)
            WriteList(writer, matcher, part, former);
        else
            WriteObject(writer, matcher, part, former);
    }

    private static void WriteList(Utf8JsonWriter writer, PartMatcher matcher, WrittenPart list, StoredPart? former)
    {
        var matches = matcher.MatchElements(list, former);
        writer.WriteStartArray();
        foreach (var element in list.Parts)
            Write(writer, matcher, element, matches.GetValueOrDefault(element));
        writer.WriteEndArray();
    }

    private static void WriteObject(Utf8JsonWriter writer, PartMatcher matcher, WrittenPart part, StoredPart? former)
    {
        // Without a record, an unknown member beside a missing one is the empty remainder of a renamed member.
        var keepsMembers = former?.Shape.Members is { } known && (matcher.HasHistory || known.IsComplete(former.Json));
        List<JsonProperty> members = keepsMembers ? [.. former!.Json.EnumerateObject()] : [];
        var formerParts = former?.PartsByName() ?? [];
        // A newer version's type discriminator must stay the first member.
        var leading = members.TakeWhile(member => former!.Shape.IsUnknown(member.Name)).ToList();
        var trailing = members.Skip(leading.Count).Where(member => former!.Shape.IsUnknown(member.Name));
        writer.WriteStartObject();
        foreach (var member in leading)
            Copy(writer, member, former!);
        foreach (var member in part.Parts)
        {
            writer.WritePropertyName(member.Name);
            Write(writer, matcher, member, matcher.Match(member, formerParts.GetValueOrDefault(member.Name)));
        }

        foreach (var member in trailing)
            Copy(writer, member, former!);
        writer.WriteEndObject();
    }

    private static void Copy(Utf8JsonWriter writer, JsonProperty member, StoredPart former)
    {
        writer.WritePropertyName(member.Name);
        Marks.Copy(writer, member.Value, former.Json);
    }

    private static void Copy(Utf8JsonWriter writer, JsonElement json) =>
        writer.WriteRawValue(JsonMarshal.GetRawUtf8Value(json), skipInputValidation: true);
}
