using System.Text.Json;
using System.Text.Json.Serialization;

namespace Divvy.Client.Calls.Json;

/// <summary>A member declared as <see cref="object"/> is read as a <see cref="JsonElement"/>, so it can hold nothing
/// else.</summary>
internal sealed class UntypedConverter : JsonConverter<object>
{
    public override object Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        JsonElement.ParseValue(ref reader);

    public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options)
    {
        if (value is not JsonElement element)
        {
            throw new JsonException(
                $"It is declared as object and holds a {TypeNames.Of(value.GetType())}, which would be read as a"
                + " JsonElement. Declare its type.");
        }

        element.WriteTo(writer);
    }
}
