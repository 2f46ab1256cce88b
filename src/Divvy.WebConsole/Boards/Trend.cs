using System.Text.Json;

namespace Divvy.WebConsole.Boards;

/// <summary>Named values sampled over the last five minutes while the console was open. Immutable.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Trend
{
    /// <summary>As many as there are colours; the highest are shown.</summary>
    private const int MaxSeries = 12;

    private static readonly TimeSpan Span = TimeSpan.FromMinutes(5);

    private readonly (DateTimeOffset Time, Dictionary<string, double> Values)[] samples;

    private Trend((DateTimeOffset, Dictionary<string, double>)[] samples) => this.samples = samples;

    internal static Trend Empty { get; } = new([]);

    internal IReadOnlyList<string> Names => field ??=
    [
        .. samples.SelectMany(sample => sample.Values.Keys).Distinct().OrderByDescending(Last).Take(MaxSeries)
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>For the script that draws it.</summary>
    internal string Json => field ??= JsonSerializer.Serialize(
        new ChartData(
            [.. samples.Select(sample => sample.Time.ToUnixTimeMilliseconds())],
            [.. Names.Select(name => samples.Select(sample => (float?)Find(sample.Values, name)).ToArray())]),
        CanvasJson.Default.ChartData);

    internal double? Last(string name) => samples is [.., var last] ? Find(last.Values, name) : null;

    internal Trend Add(DateTimeOffset time, IEnumerable<(string Series, double Value)> values) => new(
    [
        .. samples.Where(sample => sample.Time > time - Span && sample.Time < time),
        (time, values.Where(one => float.IsFinite((float)one.Value)).DistinctBy(one => one.Series).ToDictionary()),
    ]);

    internal Trend Only(string name) => new(
    [
        .. from sample in samples
           where sample.Values.ContainsKey(name)
           select (sample.Time, new Dictionary<string, double> { [name] = sample.Values[name] }),
    ]);

    private static double? Find(Dictionary<string, double> values, string name) =>
        values.TryGetValue(name, out var value) ? value : null;
}
