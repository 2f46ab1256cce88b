using System.Globalization;

namespace Divvy.Server.Addresses;

/// <summary>Reads lengths of time as they are typed: <c>10s</c>, <c>500ms</c>, <c>1m30s</c>, <c>1.5h</c>.</summary>
public static class DurationText
{
    /// <summary>Longer is a typing mistake, and longer than timers can wait.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromDays(31);

    private static readonly (string Unit, double Milliseconds)[] units =
        [("ms", 1), ("s", 1_000), ("m", 60_000), ("h", 3_600_000)];

    /// <summary>Reads one; the error says what a duration looks like.</summary>
    public static bool TryParse(string text, out TimeSpan duration, out string error)
    {
        duration = default;
        error = $"'{text}' is not a duration: write a number with a unit, such as 500ms, 10s, 1m30s or 1h.";
        var milliseconds = 0.0;
        var rest = text.AsSpan();
        if (rest.IsEmpty)
            return false;
        while (!rest.IsEmpty)
        {
            var digits = rest.IndexOfAnyExceptInRange('0', '9');
            if (digits >= 0 && rest[digits] == '.')
                digits += 1 + Math.Max(0, rest[(digits + 1)..].IndexOfAnyExceptInRange('0', '9'));
            if (digits <= 0 || !double.TryParse(
                    rest[..digits], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number))
                return false;
            var unitLength = rest[digits..].IndexOfAnyInRange('0', '9');
            var unit = unitLength < 0 ? rest[digits..] : rest.Slice(digits, unitLength);
            if (!TryUnit(unit, out var factor))
                return false;
            milliseconds += number * factor;
            rest = rest[(digits + unit.Length)..];
        }
        if (milliseconds > Longest.TotalMilliseconds)
        {
            error = $"'{text}' is longer than {Longest.TotalDays:0} days.";
            return false;
        }
        duration = TimeSpan.FromMilliseconds(milliseconds);
        return true;
    }

    private static bool TryUnit(ReadOnlySpan<char> text, out double milliseconds)
    {
        foreach (var (unit, value) in units)
        {
            if (text.SequenceEqual(unit))
            {
                milliseconds = value;
                return true;
            }
        }
        milliseconds = 0;
        return false;
    }
}
