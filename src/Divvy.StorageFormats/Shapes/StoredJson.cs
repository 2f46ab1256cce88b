using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Divvy.StorageFormats.Shapes;

/// <summary>A stored value, or a member or element of one, with its mark and its position.</summary>
internal readonly record struct StoredJson(JsonElement Json, int Mark, Position Position)
{
    /// <summary>The serializer has already applied its own limit.</summary>
    private static readonly JsonDocumentOptions anyDepth = new() { MaxDepth = 1000 };

    public static StoredJson Member(JsonElement container, JsonElement json, Position position) =>
        new(json, Marks.Of(json, container), position);

    /// <summary>An object of a derived type without its discriminator, which a migration of that type does not know.
    /// Its mark follows the discriminator, because the base type can have its own.</summary>
    public static StoredJson Derived(JsonElement json, TypeShape declared, MemberShape derived)
    {
        var output = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(output, new JsonWriterOptions { SkipValidation = true }))
            CopyObject(writer, json, declared.Discriminator, tag: null);
        var mark = Marks.Of(json.GetProperty(declared.Discriminator), json);
        return new(JsonElement.Parse(output.WrittenSpan, anyDepth), mark, new(declared.Name, derived.Name));
    }

    /// <summary>Copies an object with another discriminator, or with none.</summary>
    public static void CopyObject(
        Utf8JsonWriter writer, JsonElement json, string discriminator, (JsonElement Json, int Mark)? tag)
    {
        writer.WriteStartObject();
        if (tag is var (name, mark))
        {
            writer.WritePropertyName(discriminator);
            Marks.Write(writer, JsonMarshal.GetRawUtf8Value(name), mark);
        }
        foreach (var part in json.EnumerateObject().Where(part => !part.NameEquals(discriminator)))
        {
            writer.WritePropertyName(part.Name);
            Marks.Copy(writer, part.Value, json);
        }
        writer.WriteEndObject();
    }

    /// <summary>An element of this collection.</summary>
    public StoredJson Element(JsonElement json) => Member(Json, json, Position);
}
