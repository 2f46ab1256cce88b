using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Divvy.PostgreSql.Projections;

/// <summary>Writes a duration as PostgreSQL reads it. It would take <c>1.12:00:00</c> for 1.12 days.</summary>
internal sealed class IntervalConverter : JsonConverter<TimeSpan>
{
    public override TimeSpan Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        throw new NotSupportedException("Rows are only written.");

    public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options)
    {
        var sign = value < TimeSpan.Zero ? "-" : "";
        var hours = Math.Abs(value.Ticks / TimeSpan.TicksPerHour);
        writer.WriteStringValue(string.Create(CultureInfo.InvariantCulture, $@"{sign}{hours}:{value:mm\:ss\.ffffff}"));
    }
}
