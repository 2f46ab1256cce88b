using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Divvy.Client.Calls.Json;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Client.Shapes;

/// <summary>Says what reading a value does beyond storing its JSON in the members. Each rule can reject or change a
/// value that was written without it.</summary>
/// <remarks>The texts are recorded, so they must not change.</remarks>
internal static class ReadingRules
{
    /// <summary>The rules of a class or struct itself.</summary>
    public static IEnumerable<string> Of(JsonTypeInfo contract)
    {
        var unmapped = contract.UnmappedMemberHandling ?? contract.Options.UnmappedMemberHandling;
        if (unmapped == JsonUnmappedMemberHandling.Disallow && !contract.Properties.Any(one => one.IsExtensionData))
            yield return TypeShape.RejectsUnknown;
        if (contract.OnDeserializing is not null || contract.OnDeserialized is not null)
            yield return "runs a callback when it is read";
        if (ConstructorCode.UsesTheObject(contract))
            yield return "is read by a constructor that does more than store its parameters";
        if (contract.Options.MaxDepth is > 0 and < 64 and var depth)
            yield return FormattableString.Invariant($"rejects values that are nested more than {depth} deep");
    }

    /// <summary>The rules of a member that is read.</summary>
    public static IEnumerable<string> Of(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        if (TypeLayout.HasCustomSetter(property.AttributeProvider))
            yield return "is read by a setter that does more than store it";
        if (!ConstructorCode.Keeps(owner, property))
            yield return "is read by a constructor that does more than store it";
        if (owner.Options.RespectNullableAnnotations && !property.IsSetNullable && !property.PropertyType.IsValueType)
            yield return "rejects null";
        if ((property.NumberHandling ?? owner.NumberHandling) is { } numbers && HasNumbers(property.PropertyType))
            yield return $"has the number handling {numbers}";
        if (HasOptionOfText(property.PropertyType, owner.Options))
            yield return "rejects numbers that are written as text, such as NaN";
        if (FindComparer(property, owner) is { } comparer)
            yield return $"{TypeShape.ComparesWith} {NameOf(comparer)}";
    }

    /// <summary>The rules of a type that is one number.</summary>
    public static IEnumerable<string> OfNumber(Type type, JsonSerializerOptions options)
    {
        const JsonNumberHandling ReadsText =
            JsonNumberHandling.AllowNamedFloatingPointLiterals | JsonNumberHandling.AllowReadingFromString;
        var isRejected = IsFloating(type) && (options.NumberHandling & ReadsText) == 0;
        return isRejected ? ["rejects NaN and the infinities"] : [];
    }

    /// <summary>The rules of a type that holds JSON as it is.</summary>
    public static IEnumerable<string> OfJson(Type type, JsonSerializerOptions options)
    {
        if (type.BaseType == typeof(JsonNode))
            yield return $"reads only a {type.Name}";
        if (!options.AllowDuplicateProperties)
            yield return "rejects duplicate properties";
    }

    /// <summary>The rules of an enum that is written by its names.</summary>
    public static IEnumerable<string> OfNames(JsonTypeInfo contract)
    {
        try
        {
            JsonSerializer.Deserialize("0"u8, contract);
            return [];
        }
        catch (JsonException)
        {
            return ["rejects values without a name"];
        }
    }

    /// <summary>The rules of a collection that merges equal keys or elements.</summary>
    /// <param name="collection">Its type.</param>
    /// <param name="key">The type that it compares.</param>
    public static IEnumerable<string> OfKeys(Type collection, Type key)
    {
        if (TypeLayout.IsScalar(key) && key != typeof(string))
            yield break;
        if (collection.Name.Contains("Sorted", StringComparison.Ordinal))
            yield return TypeShape.MergesSorted;
        else if (key != typeof(string) && TypeLayout.HasEquals(key))
            yield return TypeShape.MergesEqual;
    }

    private static string NameOf(object comparer) => comparer is StringComparer texts
        && StringComparer.IsWellKnownCultureAwareComparer(texts, out var culture, out var how)
            ? $"the culture '{culture.Name}' and {how}"
            : TypeNames.Of(comparer.GetType());

    private static bool IsFloating(Type type) =>
        type == typeof(double) || type == typeof(float) || type == typeof(Half);

    /// <summary>The serializer's handling of numbers does not reach into an option of F#.</summary>
    private static bool HasOptionOfText(Type type, JsonSerializerOptions options)
    {
        var parts = type.HasElementType ? [type.GetElementType()!] : type.GenericTypeArguments;
        var quotes = options.NumberHandling.HasFlag(JsonNumberHandling.WriteAsString);
        return (TypeLayout.IsOption(type) && (IsFloating(parts[0]) || (quotes && ScalarShapes.IsNumber(parts[0]))))
            || parts.Any(part => HasOptionOfText(part, options));
    }

    private static bool HasNumbers(Type type) => ScalarShapes.IsNumber(type)
        || (type.HasElementType && HasNumbers(type.GetElementType()!)) || type.GenericTypeArguments.Any(HasNumbers);

    /// <summary>The comparer that a member gets from its initializer; null: the default one.</summary>
    private static object? FindComparer(JsonPropertyInfo property, JsonTypeInfo owner) =>
        CollectionComparers.IsVisibleThrough(property.PropertyType)
        && InitialValues.TryGet(property, owner, out var value)
            ? CollectionComparers.CustomOf(value)
            : null;
}
