using System.Collections;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Divvy.Types.Tests.Library;

/// <summary>The oracle: text that is equal for two objects in memory if they mean the same. It uses nothing of Divvy.</summary>
public static class Meanings
{
    public static string OfEuros(decimal euros) => $"{Of(euros)} euros";

    public static string Of(object? value) => value switch
    {
        null => "null",
        IHasMeaning own => own.Meaning,
        string text => $"'{text}'",
        char or Guid or TimeSpan or Uri => $"'{value}'",
        DateOnly date => $"'{date:O}'",
        DateTime time => $"'{JsonSerializer.SerializeToElement(time)}'",
        DateTimeOffset time => $"'{JsonSerializer.SerializeToElement(time)}'",
        decimal number => number.ToString("0.############################", CultureInfo.InvariantCulture),
        JsonElement json => json.ValueKind == JsonValueKind.Undefined ? "unset" : json.GetRawText(),
        IUnion union => Of(union.Value),
        ITuple tuple => $"({string.Join(", ", Enumerable.Range(0, tuple.Length).Select(index => Of(tuple[index])))})",
        IEnumerable many => OfElements(many),
        IFormattable other => other.ToString(null, CultureInfo.InvariantCulture),
        _ => OfOther(value),
    };

    private static string OfElements(IEnumerable many)
    {
        if (many.GetType().GetProperty("IsDefault")?.GetValue(many) is true)
            return "unset";
        var elements = many.Cast<object?>().Select(Of);
        return $"[{string.Join(", ", many is IDictionary ? elements.Order(StringComparer.Ordinal) : elements)}]";
    }

    private static string OfOther(object value) => value.GetType().Name switch
    {
        "KeyValuePair`2" => $"{Of(Get(value, "Key"))}: {Of(Get(value, "Value"))}",
        "FSharpOption`1" => Of(Get(value, "Value")),
        _ => $"{value}",
    };

    private static object? Get(object value, string property) => value.GetType().GetProperty(property)!.GetValue(value);
}
