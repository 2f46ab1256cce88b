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

    /// <summary>Does the same for a member that is declared as <see cref="JsonObject"/>.</summary>
    public static void Apply(JsonPropertyInfo property)
    {
        if (property.PropertyType != typeof(JsonObject)
            || property is not { Set: { } set, IsExtensionData: false, CustomConverter: null })
            return;
        property.Set = (owner, value) =>
            set(owner, value is JsonObject read ? JsonNode.Parse(read.ToJsonString()) : null);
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
            value.WriteTo(writer, options);
    }
}
