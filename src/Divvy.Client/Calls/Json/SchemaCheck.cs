using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>Detects stored JSON that System.Text.Json reads without an error although it is of another type.</summary>
/// <remarks>A member that the JSON lacks was added, and one that the type lacks was removed; either is an ordinary
/// change. Both in one object mean a renamed member or an unrelated type, and the next write would drop the data.
/// This is only for values that the recorded shapes do not cover: those from before the record, and those of types that
/// Divvy cannot know in advance.</remarks>
internal static class SchemaCheck
{
    /// <summary>Null if the JSON fits.</summary>
    /// <param name="json">JSON that can be read as the type.</param>
    /// <param name="info">The contract of the type.</param>
    /// <param name="explains">Whether the record shows that a member of a type was added or removed.</param>
    /// <param name="hasUnknownMembers">The JSON fits, but has members that the type lacks.</param>
    public static string? FindMismatch(
        ReadOnlySpan<byte> json, JsonTypeInfo info, Func<Type, string, bool> explains, out bool hasUnknownMembers)
    {
        hasUnknownMembers = false;
        if (!HasMembers(info))
            return null;
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = info.Options.MaxDepth });
        using var document = JsonDocument.ParseValue(ref reader);
        var root = document.RootElement;
        if (Find(root, info.Type, info.Options, explains) is { } mismatch)
            return mismatch;
        hasUnknownMembers = JsonShape.Of(root, info.Type, info.Options)?.FindUnknownMember(root) is not null;
        return null;
    }

    /// <summary>The path of a member that the type lacks and that has no default value; null if there is none.
    /// </summary>
    public static string? FindUnknownMember(ReadOnlySpan<byte> json, JsonTypeInfo info)
    {
        if (!HasMembers(info))
            return null;
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = info.Options.MaxDepth });
        using var document = JsonDocument.ParseValue(ref reader);
        var root = document.RootElement;
        return JsonShape.Of(root, info.Type, info.Options)?.FindUnknownMember(root, skipsDefaults: true);
    }

    /// <summary>False for scalars, and for whatever a converter of the application writes.</summary>
    public static bool HasMembers(JsonTypeInfo info) =>
        info.Kind != JsonTypeInfoKind.None || ReadOnlyContracts.ElementTypeOf(info) is not null;

    private static string? Find(
        JsonElement json, Type type, JsonSerializerOptions options, Func<Type, string, bool> explains)
    {
        if (json.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
            return null;
        var info = TypeLayout.Unwrap(type, options);
        if (TypeLayout.IsClassified(info))
            return null;
        if (info.Kind == JsonTypeInfoKind.Object)
            return FindInObject(json, DerivedOf(json, info), explains);
        if (info.Kind == JsonTypeInfoKind.None || TypeLayout.IsScalar(info.ElementType!))
            return null;
        var elements = json.ValueKind == JsonValueKind.Array
            ? json.EnumerateArray()
            : json.EnumerateObject().Select(entry => entry.Value);
        return elements.Select(one => Find(one, info.ElementType!, options, explains))
            .OfType<string>().FirstOrDefault();
    }

    /// <summary>The contract of the derived type that an object names, or else the one that is given.</summary>
    public static JsonTypeInfo DerivedOf(JsonElement json, JsonTypeInfo info) =>
        info.PolymorphismOptions is { } types && json.TryGetProperty(types.TypeDiscriminatorPropertyName, out var name)
        && types.DerivedTypes.FirstOrDefault(one => $"{one.TypeDiscriminator}" == name.ToString()).DerivedType
            is { } derived
            ? info.Options.GetTypeInfo(derived)
            : info;

    private static string? FindInObject(JsonElement json, JsonTypeInfo info, Func<Type, string, bool> explains)
    {
        var missing = info.Properties.ToList();
        string? unknown = null;
        foreach (var member in json.EnumerateObject())
        {
            var name = member.Name;
            var property = missing.Find(one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
            if (property is null)
            {
                if (!name.StartsWith('$') && !IsEmpty(member.Value) && !KnownMembers.Of(info).IsRemoved(name)
                    && !explains(info.Type, name))
                    unknown ??= name;
                continue;
            }

            missing.Remove(property);
            if (property.CustomConverter is null && ObjectContract.IsRead(property)
                && Find(member.Value, property.PropertyType, info.Options, explains) is { } mismatch)
                return mismatch;
        }

        if (unknown is not null)
            missing.RemoveAll(one => explains(info.Type, one.Name));
        return unknown is not null && !missing.Exists(one => one.IsExtensionData)
            && info.Options.DefaultIgnoreCondition == JsonIgnoreCondition.Never
            && missing.Find(one => one is { Get: not null, ShouldSerialize: null } && ObjectContract.IsRead(one))
                is { } lacking
            ? $"It has '{unknown}', which {TypeNames.Of(info.Type)} lacks, and it lacks '{lacking.Name}'."
            : null;
    }

    private static bool IsEmpty(JsonElement value) =>
        value.GetRawText() is "null" or "false" or "0" or "\"\"" or "[]" or "{}";
}
