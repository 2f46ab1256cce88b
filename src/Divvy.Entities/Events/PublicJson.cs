using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Divvy.Client.Calls.Json;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Removes the private members from a stored event, which an HTTP response would not have either.</summary>
internal static class PublicJson
{
    public static string Of(ByteString stored, Type? type, JsonSerializerOptions options)
    {
        if (stored.Span.IndexOf((byte)'{') < 0)
            return stored.ToStringUtf8();
        var json = MemberMerge.Parse(stored.Span);
        var output = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(output, new() { Encoder = options.Encoder }))
            Write(writer, json, JsonShape.Of(json, type, options));
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    /// <summary>Only the name tells what a member of another version is.</summary>
    private static bool IsPrivate(JsonShape shape, string name) => shape.Members?.Find(name)?.AttributeProvider switch
    {
        MemberInfo member when member.IsDefined(typeof(JsonIncludeAttribute)) => false,
        FieldInfo field => !field.IsPublic && (name.StartsWith('#') || !IsReturned(field)),
        PropertyInfo property => property.GetGetMethod() is null,
        _ => name.StartsWith('#') && (shape.IsUnknown(name) || shape.Members?.IsRemoved(name) == true),
    };

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimming.InspectsOnly)]
    private static bool IsReturned(FieldInfo field) => field.DeclaringType!.GetProperties()
        .Any(property => property.GetGetMethod() is not null && TypeLayout.FieldOf(property) == field);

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
            if (IsPrivate(shape, name))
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
