using System.Text.Json;

namespace Divvy.WebConsole.Boards;

/// <summary>The lines of a chart: a period of the history, or the values that were sampled in the last five minutes
/// while the page was open. Immutable.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Trend
{
    /// <summary>As many as there are colours; the highest are shown.</summary>
    private const int MaxSeries = 12;

    private static readonly TimeSpan Span = TimeSpan.FromMinutes(5);

    /// <summary>Idle instances report less often, so their lines end a little earlier.</summary>
    private static readonly TimeSpan Staleness = TimeSpan.FromSeconds(15);

    private readonly (DateTimeOffset Time, Dictionary<string, double> Values)[] samples;

    private Trend((DateTimeOffset, Dictionary<string, double>)[] samples) => this.samples = samples;

    internal static Trend Empty { get; } = new([]);

    private ChartFrame? Frame { get; init; }

    private Func<string, int>? Colours { get; init; }

    internal IReadOnlyList<string> Names => field ??=
    [
        .. samples.SelectMany(sample => sample.Values.Keys).Distinct().OrderByDescending(Last).Take(MaxSeries)
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>For the script that draws it.</summary>
    internal string Json => field ??= JsonSerializer.Serialize(
        new ChartData(
            [.. samples.Select(sample => sample.Time.ToUnixTimeMilliseconds())],
            [.. Names.Select(name => samples.Select(sample => (float?)Find(sample.Values, name)).ToArray())],
            [.. Names.Select(ColourOf)],
            Frame),
        CanvasJson.Default.ChartData);

    internal static Trend Of(
        SortedDictionary<long, Dictionary<string, double>> samples,
        ChartFrame frame,
        Dictionary<string, int> colours) =>
        new([.. samples.Select(sample => (DateTimeOffset.FromUnixTimeSeconds(sample.Key), sample.Value))])
        {
            Frame = frame,
            Colours = name => colours[name],
        };

    internal Trend InColours(Func<string, int> colours) => new(samples) { Frame = Frame, Colours = colours };

    internal int ColourOf(string name) => Colours?.Invoke(name) ?? Names.TakeWhile(other => other != name).Count();

    internal double? Last(string name) => samples.Reverse()
        .TakeWhile((sample, index) => index == 0 || (Frame is not null && samples[^1].Time - sample.Time < Staleness))
        .Select(sample => Find(sample.Values, name)).FirstOrDefault(value => value is not null);

    internal Trend Add(DateTimeOffset time, IEnumerable<(string Series, double Value)> values) => new(
    [
        .. samples.Where(sample => sample.Time > time - Span && sample.Time < time),
        (time, values.Where(one => float.IsFinite((float)one.Value)).DistinctBy(one => one.Series).ToDictionary()),
    ]);

    private static double? Find(Dictionary<string, double> values, string name) =>
        values.TryGetValue(name, out var value) ? value : null;
}
