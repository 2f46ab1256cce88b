using System.Collections;

namespace Divvy.EntityFrameworkCore;

/// <summary>Reaches the times in a value: one time, a range of Npgsql, or a collection of these.</summary>
internal static class TimeValues
{
    /// <summary>The arguments of a range's constructor. This package does not reference Npgsql.</summary>
    private static readonly string[] rangeParts =
    [
        "LowerBound", "LowerBoundIsInclusive", "LowerBoundInfinite",
        "UpperBound", "UpperBoundIsInclusive", "UpperBoundInfinite",
    ];

    /// <summary>Each is a <see cref="DateTime"/> or a <see cref="DateTimeOffset"/>.</summary>
    public static List<object> In(object? value) => value switch
    {
        DateTime or DateTimeOffset => [value],
        IEnumerable many and not string => [.. many.Cast<object?>().SelectMany(In)],
        not null when IsFilledRange(value) => [.. PartsOf(value).SelectMany(In)],
        _ => [],
    };

    /// <summary>Returns a copy of the same type with other times.</summary>
    public static object? Replace(object? value, Func<object, object> replace) => value switch
    {
        DateTime or DateTimeOffset => replace(value),
        IEnumerable many and not string => ReplaceEach(many, replace),
        not null when IsFilledRange(value) =>
            Activator.CreateInstance(value.GetType(), [.. PartsOf(value).Select(part => Replace(part, replace))]),
        _ => value,
    };

    private static object? ReplaceEach(IEnumerable values, Func<object, object> replace)
    {
        var type = values.GetType();
        if (type.GetInterface(typeof(IEnumerable<>).Name)?.GenericTypeArguments is not [var elementType])
            return values;
        var replaced = values.Cast<object?>().Select(value => Replace(value, replace)).ToArray();
        var array = Array.CreateInstance(elementType, replaced.Length);
        replaced.CopyTo(array, 0);
        // A type that is not public, as of a collection expression, is in a property whose type is an interface.
        if (type.IsArray || !type.IsVisible)
            return array;
        if (type.GetConstructor(Type.EmptyTypes)?.Invoke(null) is not IList { IsReadOnly: false } list)
            return Activator.CreateInstance(type, [array]);
        Array.ForEach(replaced, value => list.Add(value));
        return list;
    }

    private static bool IsFilledRange(object value) =>
        value.GetType() is { Namespace: "NpgsqlTypes", Name: "NpgsqlRange`1" } && Read(value, "IsEmpty") is false;

    private static IEnumerable<object?> PartsOf(object range) => rangeParts.Select(name => Read(range, name));

    private static object? Read(object range, string name) => range.GetType().GetProperty(name)!.GetValue(range);
}
