using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace Divvy.Torture;

/// <summary>Parses counts and durations on the command lines of the torture and the soak.</summary>
internal static class OptionParsers
{
    public static Option<int> Count(string name, int standard, int most, string description) => new(name)
    {
        Description = description,
        DefaultValueFactory = _ => standard,
        CustomParser = result => ReadCount(result, most) ?? standard,
    };

    public static int? ReadCount(ArgumentResult result, int most)
    {
        var text = result.Tokens[0].Value;
        if (int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= most)
            return number;
        result.AddError($"'{text}' is not a whole number from 1 to {most}.");
        return null;
    }

    public static TimeSpan? ReadDuration(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        var unit = text.Length == 0 ? TimeSpan.Zero : text[^1] switch
        {
            's' => TimeSpan.FromSeconds(1),
            'm' => TimeSpan.FromMinutes(1),
            'h' => TimeSpan.FromHours(1),
            _ => TimeSpan.Zero,
        };
        if (unit > TimeSpan.Zero
            && double.TryParse(text.AsSpan(0, text.Length - 1), CultureInfo.InvariantCulture, out var number)
            && number is > 0 and < 10_000)
            return number * unit;
        result.AddError($"'{text}' is not a duration such as 90s, 30m or 2h.");
        return null;
    }
}
