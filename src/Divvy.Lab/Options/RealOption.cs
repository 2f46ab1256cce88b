using System.CommandLine;
using System.Globalization;
using Divvy.Commands.Parsing;

namespace Divvy.Lab.Options;

/// <summary>Options that take a number with a fraction, from 0 to a limit.</summary>
internal static class RealOption
{
    public static Option<double> Create(string name, double standard, double most, string description) =>
        TypedOption.Of(name, standard, "X", description, (string text, out double value, out string error) =>
        {
            error = $"{name} '{text}': write a number from 0 to {most}, such as 0.5.";
            return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out value)
                && value >= 0 && value <= most;
        });
}
