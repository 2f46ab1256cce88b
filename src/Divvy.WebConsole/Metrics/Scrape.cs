using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Divvy.WebConsole.Metrics;

/// <summary>The metrics of all members at one moment, from Prometheus' text format. Only the lines that are asked for
/// are taken apart. Thread-safe.</summary>
internal sealed partial class Scrape(DateTimeOffset time, IReadOnlyList<(string Member, string Text)> pages)
{
    private readonly ILookup<string, (string Member, string Line)> lines = (
        from page in pages
        from line in page.Text.Split('\n')
        where !line.StartsWith('#') && line.Contains(' ', StringComparison.Ordinal)
        select (page.Member, Line: line)).ToLookup(one => one.Line[..one.Line.AsSpan().IndexOfAny('{', ' ')]);

    private readonly ConcurrentDictionary<string, Sample[]> read = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Dictionary<string, double>> keyed = new(StringComparer.Ordinal);

    public DateTimeOffset Time => time;

    public IReadOnlySet<string> Members { get; } = pages.Select(page => page.Member).ToHashSet();

    public IReadOnlyList<Sample> this[string metric] => read.GetOrAdd(
        metric, _ => [.. lines[metric].Select(one => Parse(one.Member, one.Line[metric.Length..]))]);

    public IReadOnlyDictionary<string, double> ByKey(string metric) => keyed.GetOrAdd(
        metric, _ => this[metric].Select(one => (one.Key, one.Value)).DistinctBy(one => one.Key).ToDictionary());

    public double? Of(string member, string metric) =>
        this[metric].FirstOrDefault(sample => sample[Sample.Member] == member)?.Value;

    public static double ToNumber(string? text) => text == "+Inf" ? double.PositiveInfinity
        : double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value) ? value
        : double.NaN;

    private static Sample Parse(string member, string rest)
    {
        var labels = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (Match label in Label().Matches(rest))
            labels[label.Groups[1].Value] = label.Groups[2].Value;
        labels[Sample.Member] = member;
        return new Sample(labels.ToImmutable(), ToNumber(rest[(rest.LastIndexOf('}') + 1)..].Trim().Split(' ')[0]));
    }

    [GeneratedRegex("""[{,](\w+)="((?:[^"\\]|\\.)*)["]""")]
    private static partial Regex Label();
}
