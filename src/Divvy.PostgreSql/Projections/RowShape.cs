using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;

namespace Divvy.PostgreSql.Projections;

/// <summary>The properties of the rows that a mapping returns. The attributes of System.Text.Json rename, ignore and
/// convert them. An object in a column has all the data that the store would write. Thread-safe.</summary>
internal sealed class RowShape
{
    /// <summary>PostgreSQL has types for these, so no converter of the store may change their form.</summary>
    private static readonly Type[] scalars =
    [
        typeof(bool), typeof(char), typeof(string), typeof(Guid), typeof(sbyte), typeof(byte), typeof(short),
        typeof(ushort), typeof(int), typeof(uint), typeof(long), typeof(ulong), typeof(float), typeof(double),
        typeof(decimal), typeof(DateTime), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan),
    ];

    private readonly JsonSerializerOptions json;
    private readonly JsonSerializerOptions composites;
    private readonly JsonTypeInfo type;
    private readonly JsonPropertyInfo[] properties;

    /// <param name="row">The type of the rows.</param>
    /// <param name="store">The store's serializer, whose converters apply; null: it is not known yet.</param>
    [RequiresUnreferencedCode("The rows are read by reflection.")]
    [RequiresDynamicCode("The rows are read by reflection.")]
    public RowShape(Type row, IShardCallSerializer? store = null)
    {
        var plain = new JsonSerializerOptions(JsonSerializerOptions.Default)
        {
            NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
            // A private field can refer to the object's parent.
            ReferenceHandler = ReferenceHandler.IgnoreCycles,
            Converters = { new JsonStringEnumConverter(), new ByteaConverter(), new BigIntegerConverter() },
            InferClosedTypePolymorphism = (store as JsonCallSerializer)?.Options.InferClosedTypePolymorphism == true,
        };
        var intervals = new JsonSerializerOptions(plain)
        {
            Converters = { new IntervalConverter(), new ByteaConverter.OfMemory(), new ByteaConverter.OfWritable() },
        };
        var converters = (store as JsonCallSerializer)?.Options.Converters ?? [];
        foreach (var converter in converters.Where(one => !scalars.Any(one.CanConvert)))
        {
            plain.Converters.Add(converter);
            intervals.Converters.Add(converter);
        }

        json = StateResolver.ExtendForExport(plain);
        composites = StateResolver.ExtendForExport(intervals);
        // The columns are the row's properties and public fields. A tuple has only fields, whose names say nothing.
        var hasProperties = StateResolver.WithFallback(plain).GetTypeInfo(row).Properties.Count > 0;
        type = StateResolver.WithFallback(new(plain) { IncludeFields = hasProperties }).GetTypeInfo(row);
        properties = [.. type.Properties.Where(property => property.Get is not null)];
    }

    public List<string> Names => [.. properties.Select(property => property.Name)];

    /// <summary>The values in the order of <see cref="Names"/>.</summary>
    public object?[] ValuesOf(object row) => Array.ConvertAll(properties, property => ValueOf(row, property));

    public JsonElement ToJson(object value)
    {
        var declared = WithType(value);
        return JsonSerializer.SerializeToElement(declared.Value, json.GetTypeInfo(declared.Type));
    }

    /// <summary>JSON whose members PostgreSQL parses as the fields of a composite type.</summary>
    public string ToComposite(object value, TableColumn column)
    {
        var declared = WithType(value);
        var node = JsonSerializer.SerializeToNode(declared.Value, composites.GetTypeInfo(declared.Type));
        AddSpellings(node, "", column);
        return node?.ToJsonString() ?? "null";
    }

    private static DeclaredValue WithType(object value) => value as DeclaredValue ?? new(value, value.GetType());

    /// <summary>PostgreSQL matches names exactly, and skips the members that it does not know. A field of another type,
    /// such as <c>jsonb</c>, keeps its members as they are.</summary>
    private static void AddSpellings(JsonNode? node, string path, TableColumn column)
    {
        if (column.Timestamps.Contains(path))
            MoveToUtc(node);
        if (column.Byteas.Contains(path))
            JoinBytes(node, column.Arrays.Contains(path));
        if (!column.Composites.Contains(path))
            return;
        foreach (var element in node as JsonArray ?? [])
            AddSpellings(element, path, column);
        if (node is not JsonObject members)
            return;
        var given = members.ToLookup(member => TableColumn.Plain(member.Key), member => member.Value);
        var fields = column.FieldsAt(path).Where(field => given.Contains(TableColumn.Plain(field))).ToList();
        if (fields.Count == 0 && members.Count > 0)
        {
            throw new FormatException(
                $"No field of {column.Name}{path} has the name of a member, such as {members.First().Key}. It has"
                    + $" {string.Join(", ", column.FieldsAt(path))}.");
        }

        foreach (var field in fields)
        {
            members.TryAdd(field, given[TableColumn.Plain(field)].First()?.DeepClone());
            AddSpellings(members[field], $"{path}/{field}", column);
        }
    }

    /// <summary>PostgreSQL ignores the offset of a time for a field without a zone.</summary>
    private static void MoveToUtc(JsonNode? node)
    {
        foreach (var element in (node as JsonArray)?.ToList() ?? [])
            MoveToUtc(element);
        if (node is JsonValue text && text.TryGetValue(out DateTime time) && time.Kind == DateTimeKind.Local)
            Replace(node, JsonValue.Create(text.GetValue<DateTimeOffset>().UtcDateTime));
    }

    /// <summary>PostgreSQL would store the text of a list of bytes.</summary>
    private static void JoinBytes(JsonNode? node, bool isArray)
    {
        if (node is not JsonArray list)
            return;
        if (!isArray && list.All(element => element?.GetValueKind() == JsonValueKind.Number))
            Replace(list, ByteaConverter.TextOf([.. list.Select(element => (byte)element!)]));
        else
            list.ToList().ForEach(element => JoinBytes(element, isArray: false));
    }

    private static void Replace(JsonNode node, JsonNode replacement)
    {
        if (node.Parent is JsonArray list)
            list[node.GetElementIndex()] = replacement;
        else
            node.Parent?[node.GetPropertyName()] = replacement;
    }

    private object? ValueOf(object row, JsonPropertyInfo property)
    {
        var value = property.Get!(row);
        // Only the declared type knows a converter, or the discriminator of a derived type.
        if (property.CustomConverter is not null)
            return JsonSerializer.SerializeToElement(row, type).TryGetProperty(property.Name, out var own) ? own : null;
        var isObject = json.GetTypeInfo(property.PropertyType).Kind == JsonTypeInfoKind.Object;
        return isObject && value is not null && value.GetType() != property.PropertyType
            ? new DeclaredValue(value, property.PropertyType)
            : value;
    }
}
