using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.PostgreSql.Projections;

/// <summary>The properties of the rows that a mapping returns. The attributes of System.Text.Json rename, ignore and
/// convert them. Thread-safe.</summary>
internal sealed class RowShape
{
    private readonly JsonSerializerOptions json;
    private readonly JsonSerializerOptions composites;
    private readonly JsonTypeInfo type;
    private readonly JsonPropertyInfo[] properties;

    [RequiresUnreferencedCode("The rows are read by reflection.")]
    [RequiresDynamicCode("The rows are read by reflection.")]
    public RowShape(Type row)
    {
        json = new(JsonSerializerOptions.Default)
        {
            NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
            Converters = { new JsonStringEnumConverter(), new ByteaConverter() },
        };
        composites = new(json) { Converters = { new IntervalConverter() } };
        json.MakeReadOnly();
        composites.MakeReadOnly();
        type = json.GetTypeInfo(row);
        properties = [.. type.Properties.Where(property => property.Get is not null)];
    }

    public List<string> Names => [.. properties.Select(property => property.Name)];

    /// <summary>The values in the order of <see cref="Names"/>.</summary>
    public object?[] ValuesOf(object row) => Array.ConvertAll(properties, property => ValueOf(row, property));

    public JsonElement ToJson(object value) =>
        JsonSerializer.SerializeToElement(value, json.GetTypeInfo(value.GetType()));

    /// <summary>JSON whose members PostgreSQL parses as the fields of a composite type.</summary>
    public string ToComposite(object value) => JsonSerializer.Serialize(value, composites.GetTypeInfo(value.GetType()));

    private object? ValueOf(object row, JsonPropertyInfo property)
    {
        var value = property.Get!(row);
        // Only the declared type knows a converter, or the discriminator of a derived type.
        if (property.CustomConverter is not null)
            return JsonSerializer.SerializeToElement(row, type).TryGetProperty(property.Name, out var own) ? own : null;
        var declared = json.GetTypeInfo(property.PropertyType);
        var isDerived = declared.Kind == JsonTypeInfoKind.Object && value?.GetType() != property.PropertyType;
        return isDerived ? JsonSerializer.SerializeToElement(value, declared) : value;
    }
}
