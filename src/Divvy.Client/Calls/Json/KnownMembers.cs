using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>What this version of the application knows about the members of a class or struct. Immutable.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimming.InspectsOnly)]
internal sealed class KnownMembers
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, KnownMembers> cache = [];

    private readonly Dictionary<string, JsonPropertyInfo> properties;
    private readonly HashSet<string> removed = new(StringComparer.OrdinalIgnoreCase);
    private readonly JsonPropertyInfo[] alwaysWritten;
    private readonly JsonPropertyInfo[] identifiers;
    private readonly bool hasExtensionData;

    private KnownMembers(JsonTypeInfo info)
    {
        var options = info.Options;
        properties = new(options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : null);
        foreach (var property in info.Properties)
            properties.TryAdd(property.Name, property);
        removed.UnionWith(RemovedFrom(info.Type, TypeLayout.NamingOf(info)));
        Data = [.. info.Properties.Where(one => one.Get is not null && ObjectContract.IsRead(one))];
        hasExtensionData = info.Properties.Any(property => property.IsExtensionData);
        var omitsDefaults = options.DefaultIgnoreCondition != JsonIgnoreCondition.Never;
        alwaysWritten = omitsDefaults ? [] : [.. Data.Where(property => property.ShouldSerialize is null)];
        identifiers = [.. Data.Where(one => one.AttributeProvider?.IsDefined(typeof(KeyAttribute), true) == true)];
        if (identifiers.Length == 0)
            identifiers = [.. Data.Where(property => property.AttributeProvider is MemberInfo { Name: "Id" })];
        IsChangedByCopying = info.Type.IsValueType || info.Type.GetMethod("<Clone>$") is not null
            || TypeLayout.Fields(info.Type).All(field => field.IsInitOnly && TypeLayout.IsScalar(field.FieldType));
    }

    /// <summary>The members that are written and read back, which excludes computed properties.</summary>
    public IReadOnlyList<JsonPropertyInfo> Data { get; }

    /// <summary>Whether another object can be the same value after a change: it is a record, a struct or immutable.
    /// </summary>
    public bool IsChangedByCopying { get; }

    public static KnownMembers Of(JsonTypeInfo info) => cache.GetValue(info, static info => new(info));

    /// <summary>The names in a type's <c>[RemovedMembers]</c>, as they are given and as they are in JSON.</summary>
    public static IEnumerable<string> RemovedFrom(Type type, JsonNamingPolicy? naming)
    {
        var given = type.GetCustomAttributes(inherit: true).OfType<IRemovedMembers>().SelectMany(one => one.Names);
        var written = given.Select(name => naming?.ConvertName(name.TrimStart('_')) ?? name.TrimStart('_'));
        return given.Union(written, StringComparer.OrdinalIgnoreCase).Order(StringComparer.Ordinal);
    }

    public JsonPropertyInfo? Find(string name) => properties.GetValueOrDefault(name);

    public bool IsRemoved(string name) => removed.Contains(name) || removed.Contains(name.TrimStart('#'));

    /// <summary>Whether the type would lose a member that it was not told to drop.</summary>
    public bool IsUnknown(string name) => !hasExtensionData && !properties.ContainsKey(name) && !IsRemoved(name);

    /// <summary>Whether an object has all members that the type always writes.</summary>
    public bool IsComplete(JsonElement json) => alwaysWritten.All(property => ValueOf(json, property) is not null);

    /// <summary>The value of a member in an object; null if the object lacks it.</summary>
    public JsonElement? ValueOf(JsonElement json, JsonPropertyInfo property)
    {
        if (json.TryGetProperty(property.Name, out var value))
            return value;
        foreach (var member in json.EnumerateObject())
        {
            if (Find(member.Name) == property)
                return member.Value;
        }

        return null;
    }

    /// <summary>The members with <c>[Key]</c>, or else the member <c>Id</c>, as text. Null if the object has none, or
    /// if they are not set.</summary>
    public string? IdentifierOf(JsonElement json)
    {
        if (identifiers.Length == 0)
            return null;
        var values = identifiers.Select(property => ValueOf(json, property)).OfType<JsonElement>().ToList();
        var isUnset = values.TrueForAll(value => value.ValueKind == JsonValueKind.Null);
        return isUnset ? null : string.Join(',', values.Select(value => value.GetRawText()));
    }
}
