using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>Reads a <see cref="JsonNode"/> whose names are case-sensitive, like those of a new one. System.Text.Json
/// would give it the setting of the serializer, and the web defaults ignore case.</summary>
internal static class NodeConverter
{
    /// <summary>Null: it is another type. <see cref="JsonObject"/> keeps its converter, which extension data needs.
    /// </summary>
    public static JsonTypeInfo? Find(Type type, JsonSerializerOptions options) =>
        options.Converters.Any(converter => converter.CanConvert(type)) ? null
        : type == typeof(JsonNode) ? Create<JsonNode>(options)
        : type == typeof(JsonArray) ? Create<JsonArray>(options)
        : null;

    /// <summary>Reads a member with the options of its initializer, as a dictionary gets its comparer.</summary>
    public static void Apply(JsonPropertyInfo property)
    {
        if (!property.PropertyType.IsAssignableTo(typeof(JsonNode))
            || property is not { Get: { } get, Set: { } set, IsExtensionData: false, CustomConverter: null })
            return;
        property.Set = (owner, value) => set(owner, Like(get(owner) as JsonNode, value as JsonNode));
        property.Get = owner => NoteIfIgnoresCase(get(owner) as JsonNode);
    }

    private static bool IgnoresCase(JsonNode? node) => node?.Options?.PropertyNameCaseInsensitive == true;

    private static JsonNode? Like(JsonNode? initial, JsonNode? read) =>
        read is null || IgnoresCase(initial) == IgnoresCase(read)
            ? read
            : JsonNode.Parse(read.ToJsonString(), initial?.Options);

    private static JsonNode? NoteIfIgnoresCase(JsonNode? node)
    {
        if (IgnoresCase(node))
            InexactWrite.Note();
        return node;
    }

    private static JsonTypeInfo<T> Create<T>(JsonSerializerOptions options)
        where T : JsonNode =>
        JsonMetadataServices.CreateValueInfo<T>(options, new Typed<T>());

    private sealed class Typed<T> : JsonConverter<T>
        where T : JsonNode
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonNode.Parse(ref reader) as T ?? throw new JsonException();

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            NoteIfIgnoresCase(value)!.WriteTo(writer, options);
    }
}
