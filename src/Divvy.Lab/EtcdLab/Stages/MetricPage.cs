using System.Globalization;
using System.Text.RegularExpressions;
using Divvy.Commands.Output;

namespace Divvy.Lab.EtcdLab.Stages;

/// <summary>What a member's <c>/metrics</c> said at one moment. Pure.</summary>
internal sealed partial class MetricPage(string member, string text)
{
    private readonly ILookup<string, GroupCollection> samples =
        Sample().Matches(text).ToLookup(match => match.Groups["name"].Value, match => match.Groups);

    /// <summary>The sum of a metric's series.</summary>
    /// <exception cref="CommandException">There is no such metric.</exception>
    public double this[string name] => Has(name)
        ? Sum(name)
        : throw new CommandException(ExitCode.Failed, $"{member} has no metric {name}");

    public bool Has(string name) => samples.Contains(name);

    /// <summary>The sum of the series with these labels; 0 if there is none yet.</summary>
    public double Sum(string name, params (string Name, string Value)[] labels) => samples[name]
        .Where(sample => labels.All(label =>
            $",{sample["labels"].Value}".Contains($",{label.Name}=\"{label.Value}\"", StringComparison.Ordinal)))
        .Sum(sample => double.TryParse(sample["value"].ValueSpan, CultureInfo.InvariantCulture, out var value)
            ? value
            : double.NaN);

    [GeneratedRegex(@"^(?<name>[\w:]+)(\{(?<labels>.*)\})? (?<value>\S+)", RegexOptions.Multiline)]
    private static partial Regex Sample();
}
