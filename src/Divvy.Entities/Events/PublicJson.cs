using System.Buffers;
using System.Text;
using System.Text.Json;
using Divvy.Client.Calls.Json;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Removes the private fields from a stored event, which an HTTP response would not have either.</summary>
internal static class PublicJson
{
    public static string Of(ByteString stored, Type? type, JsonSerializerOptions options)
    {
        if (stored.Span.IndexOf("\"#"u8) < 0)
            return stored.ToStringUtf8();
        var json = MemberMerge.Parse(stored.Span);
        var output = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(output))
            Write(writer, json, JsonShape.Of(json, type, options));
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    /// <summary>The key of a dictionary can begin like the name of a private field.</summary>
    private static void Write(Utf8JsonWriter writer, JsonElement json, JsonShape? shape)
    {
        if (shape is null)
        {
            json.WriteTo(writer);
            return;
        }

        var isList = json.ValueKind == JsonValueKind.Array;
        if (isList)
            writer.WriteStartArray();
        else
            writer.WriteStartObject();
        foreach (var (name, value) in JsonShape.PartsOf(json))
        {
            if (shape.Members is not null && name.StartsWith('#'))
                continue;
            if (!isList)
                writer.WritePropertyName(name);
            Write(writer, value, shape.ShapeOf(name, value));
        }

        if (isList)
            writer.WriteEndArray();
        else
            writer.WriteEndObject();
    }
}
