using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Divvy.Coordination.Layout;

namespace Divvy.Node.Clustering;

/// <summary>Greetings and the record as JSON. What is none reads as null.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web,
    NumberHandling = JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UseStringEnumConverter = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(NodeAnswer))]
[JsonSerializable(typeof(HostedNamespace))]
internal sealed partial class NodeJson : JsonSerializerContext
{
    public const int MaxBytes = 64 * 1024;

    public static byte[] Write(object value) => JsonSerializer.SerializeToUtf8Bytes(value, value.GetType(), Default);

    public static NodeRecord? ReadRecord(byte[] bytes) => Read(bytes, Default.NodeRecord, IsSound);

    public static NodeCard? ReadCard(byte[] bytes) => Read(bytes, Default.NodeCard, IsSound);

    public static NodeAnswer? ReadAnswer(byte[] bytes) => Read(
        bytes,
        Default.NodeAnswer,
        answer => IsSound(answer.Card) && answer.Members.All(one => one?.Id > 0 && NodeAddress.IsOne(one.Address)));

    public static HostedNamespace? ReadNamespace(byte[] bytes) =>
        Read(bytes, Default.HostedNamespace, space => space.IsValid);

    private static bool IsSound(NodeRecord record) =>
        record.Disk != 0 && StoreLayout.IsName(record.Service)
        && (record.Known ?? []).All(address => address is not null && NodeAddress.IsOne(address));

    private static bool IsSound(NodeCard card) =>
        StoreLayout.IsName(card.Name) && NodeAddress.IsOne(card.Address) && IsSound(card.Record);

    private static T? Read<T>(byte[] bytes, JsonTypeInfo<T> type, Func<T, bool> isSound)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(bytes, type) is { } value && isSound(value) ? value : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
