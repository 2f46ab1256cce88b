using System.Globalization;
using System.Text.RegularExpressions;

namespace Divvy.Commands.Parsing;

/// <summary>Numbers as people write them: <c>1_000</c>, <c>1,000</c>, <c>1e3</c>, <c>1.5k</c>, <c>64MiB</c>.</summary>
internal static partial class NumberText
{
    /// <summary>Null: it is none, or it means different things in different countries, as <c>1,5</c> does.</summary>
    public static decimal? Read(string text)
    {
        if (text.Length > 64 || Form().Match(text.Trim()) is not { Success: true, Groups: var parts })
            return null;
        var digits = string.Concat(parts["number"].Value.Where(one => one is not ('_' or ',' or '\'' or ' ')));
        var power = parts["unit"].Success ? "kmgt".IndexOf(char.ToLowerInvariant(parts["unit"].Value[0])) + 1 : 0;
        var factor = (long)Math.Pow(parts["binary"].Success ? 1024 : 1000, power);
        return decimal.TryParse(digits, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            && Math.Abs(number) < 1e28m / factor
                ? number * factor
                : null;
    }

    /// <summary>Null for <c>1.000</c> too, which is a thousand to many.</summary>
    public static decimal? ReadWhole(string text) =>
        Read(text) is { } number && decimal.IsInteger(number) && (!text.Contains('.') || text.Any(char.IsAsciiLetter))
            ? number
            : null;

    [GeneratedRegex(
        @"\A(?<number>[+-]?([0-9]+(_[0-9]+)*|[1-9][0-9]{0,2}([,' ][0-9]{3})+)?(\.[0-9]*)?([eE][+-]?[0-9]{1,2})?)"
            + @"( ?(?<unit>[kKmMgGtT])(?<binary>[iI])?[bB]?)?\z",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Form();
}
