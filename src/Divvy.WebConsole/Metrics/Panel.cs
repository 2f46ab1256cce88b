using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Divvy.WebConsole.Metrics;

/// <summary>One chart or figure of a dashboard.</summary>
internal sealed partial class Panel(JsonNode json)
{
    private readonly (Query Query, string Legend)[] targets =
    [
        .. json["targets"]!.AsArray()
            .Select(target => (QueryParser.Parse((string)target!["expr"]!), (string)target["legendFormat"]!)),
    ];

    /// <summary>The console has no day of history.</summary>
    public string Title { get; } =
        ((string)json["title"]!).Replace("Per Day", "While Watched", StringComparison.Ordinal);

    public string Unit { get; } = (string)json["fieldConfig"]!["defaults"]!["unit"]!;

    public bool IsFigure { get; } = (string?)json["type"] == "stat";

    /// <param name="span">The metrics.</param>
    /// <param name="names">Members' names by their ids, for the labels that hold one.</param>
    public IEnumerable<(string Series, double Value)> Read(
        ScrapeSpan span, IReadOnlyDictionary<string, string> names) =>
        from target in targets
        from sample in target.Query(span)
        select (
            Place().Replace(
                target.Legend,
                place => names.GetValueOrDefault(sample[place.Groups[1].Value]) ?? sample[place.Groups[1].Value]),
            sample.Value);

    [GeneratedRegex(@"\{\{(\w+)\}\}")]
    private static partial Regex Place();
}
