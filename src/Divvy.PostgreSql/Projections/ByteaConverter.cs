using System.Text.Json;
using System.Text.Json.Serialization;

namespace Divvy.PostgreSql.Projections;

/// <summary>Writes bytes as PostgreSQL reads them. It would store Base64 as that text, without an error.</summary>
internal sealed class ByteaConverter : JsonConverter<byte[]>
{
    public override byte[] Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        throw new NotSupportedException("Rows are only written.");

    public override void Write(Utf8JsonWriter writer, byte[] value, JsonSerializerOptions options) =>
        writer.WriteStringValue(TextOf(value));

    public static string TextOf(ReadOnlySpan<byte> bytes) => $"\\x{Convert.ToHexString(bytes)}";

    internal sealed class OfMemory : JsonConverter<ReadOnlyMemory<byte>>
    {
        public override ReadOnlyMemory<byte> Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("Rows are only written.");

        public override void Write(Utf8JsonWriter writer, ReadOnlyMemory<byte> value, JsonSerializerOptions options) =>
            writer.WriteStringValue(TextOf(value.Span));
    }

    internal sealed class OfWritable : JsonConverter<Memory<byte>>
    {
        public override Memory<byte> Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("Rows are only written.");

        public override void Write(Utf8JsonWriter writer, Memory<byte> value, JsonSerializerOptions options) =>
            writer.WriteStringValue(TextOf(value.Span));
    }
}
