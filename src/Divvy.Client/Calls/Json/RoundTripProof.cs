using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>The short list of contracts whose values are known to be read as they were written (E35 in
/// docs/design/entities.md). Every other value is read back and compared.</summary>
internal static class RoundTripProof
{
    /// <summary>A generic type that refers to more than this many others expands without end.</summary>
    private const int MaxTypes = 500;

    private static readonly HashSet<Type> tokens =
    [
        typeof(byte[]), typeof(Half), typeof(Int128), typeof(UInt128), typeof(Version),
    ];

    private static readonly HashSet<Type> lists =
    [
        typeof(List<>), typeof(Queue<>), typeof(Stack<>), typeof(LinkedList<>), typeof(Collection<>),
        typeof(ImmutableArray<>), typeof(ImmutableList<>), typeof(ReadOnlyCollection<>), typeof(IEnumerable<>),
        typeof(ICollection<>), typeof(IList<>), typeof(IReadOnlyCollection<>), typeof(IReadOnlyList<>),
    ];

    /// <summary>Their first type argument is compared when they are read, so it must be a scalar.</summary>
    private static readonly HashSet<Type> keyed =
    [
        typeof(HashSet<>), typeof(SortedSet<>), typeof(ImmutableHashSet<>), typeof(ISet<>), typeof(IReadOnlySet<>),
        typeof(Dictionary<,>), typeof(SortedDictionary<,>), typeof(OrderedDictionary<,>), typeof(IDictionary<,>),
        typeof(ConcurrentDictionary<,>), typeof(ImmutableDictionary<,>), typeof(IReadOnlyDictionary<,>),
    ];

    /// <summary>Whether a type, and all that it refers to, is on the list.</summary>
    public static bool Covers(Type root, JsonSerializerOptions options)
    {
        if (options.NumberHandling.HasFlag(JsonNumberHandling.WriteAsString))
            return false;
        List<Type> types = [root];
        try
        {
            for (var index = 0; index < types.Count; index++)
            {
                if (types.Count > MaxTypes || PartsOf(options.GetTypeInfo(types[index])) is not { } parts)
                    return false;
                types.AddRange([.. parts.Except(types)]);
            }
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // A part has no valid contract, which matters only to the values that have that part.
            return false;
        }

        return true;
    }

    /// <summary>The types on which a contract depends; null: it is not on the list.</summary>
    private static IEnumerable<Type>? PartsOf(JsonTypeInfo info)
    {
        var type = info.Type;
        var isOwn = ReadOnlyContracts.ElementTypeOf(info) is not null;
        if (!isOwn && (info.Converter.GetType().Assembly != typeof(JsonSerializer).Assembly
            || info.NumberHandling is not null))
            return null;
        if (Nullable.GetUnderlyingType(type) is { } value)
            return [value];
        if (TypeLayout.IsClassified(info))
            return null;
        if (type.IsEnum)
            return HasDistinctNames(info) ? [] : null;
        if (TypeLayout.IsScalar(type) || tokens.Contains(type))
            return [];
        if (type.IsSZArray)
            return [type.GetElementType()!];
        if (info.Kind == JsonTypeInfoKind.Object)
            return PartsOfObject(info);
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        var isListed = lists.Contains(definition)
            || (keyed.Contains(definition) && IsExactKey(type.GenericTypeArguments[0], info.Options));
        return isListed ? type.GenericTypeArguments : null;
    }

    private static IEnumerable<Type>? PartsOfObject(JsonTypeInfo info)
    {
        var fallsBack = info.PolymorphismOptions?.UnknownDerivedTypeHandling
            is not (null or JsonUnknownDerivedTypeHandling.FailSerialization);
        if (fallsBack || !ObjectContract.OnlyCopiesFields(info))
            return null;
        var derived = info.PolymorphismOptions?.DerivedTypes.Select(one => one.DerivedType) ?? [];
        return info.Properties.Where(ObjectContract.IsRead).Select(property => property.PropertyType).Concat(derived);
    }

    /// <summary>An enum without a name is written as a key even where its converter would not read that number.
    /// </summary>
    private static bool IsExactKey(Type type, JsonSerializerOptions options)
    {
        try
        {
            if (type.IsEnum)
                JsonSerializer.Serialize(Enum.ToObject(type, -1), options.GetTypeInfo(type));
            return TypeLayout.IsScalar(type);
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>A naming policy can give two members one name.</summary>
    private static bool HasDistinctNames(JsonTypeInfo info) => Enum.GetValuesAsUnderlyingType(info.Type).Cast<object>()
        .Select(number => Enum.ToObject(info.Type, number))
        .All(one => one.Equals(JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(one, info), info)));
}
