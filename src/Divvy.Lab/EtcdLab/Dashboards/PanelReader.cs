using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Divvy.Lab.EtcdLab.Clusters;
using Divvy.Lab.Pictures;

namespace Divvy.Lab.EtcdLab.Dashboards;

/// <summary>Asks a Prometheus for panels as Grafana would, second by second over the time of a scenario.</summary>
internal sealed partial class PanelReader(LabHttp http, Uri prometheus, DateTimeOffset from, DateTimeOffset to)
{
    /// <summary>The dashboards' variable: rates over their default of a minute would blur the phases.</summary>
    private const string Window = "3s";

    public async Task<PanelChart> ReadAsync(Panel panel, CancellationToken cancellationToken)
    {
        var answers = await Task.WhenAll(panel.Queries.Select(query => AskAsync(query, cancellationToken)));
        return new PanelChart(
            panel.Title, panel.Unit, [.. answers.SelectMany(lines => lines)], answers.Any(lines => lines.Count == 0));
    }

    private async Task<List<ChartLine>> AskAsync(PanelQuery query, CancellationToken cancellationToken)
    {
        var (start, end) = (from.ToUnixTimeMilliseconds() / 1000.0, to.ToUnixTimeMilliseconds() / 1000.0);
        var expression = Uri.EscapeDataString(query.Expression.Replace("$window", Window, StringComparison.Ordinal));
        var path = FormattableString.Invariant($"/api/v1/query_range?start={start}&end={end}&step=1&query=");
        var answer = JsonElement.Parse(await http.GetAsync(new Uri(prometheus, path + expression), cancellationToken));
        return
        [
            .. answer.GetProperty("data").GetProperty("result").EnumerateArray()
                .Select(series => new ChartLine(Name(series.GetProperty("metric")), [.. Points(series, start)]))
                .Where(line => line.Points.Count > 0),
        ];

        string Name(JsonElement labels) => Label().Replace(
            query.Legend, match => labels.TryGetProperty(match.Groups[1].Value, out var value) ? $"{value}" : "");
    }

    /// <summary>A quantile of nothing is NaN, which Grafana leaves out too.</summary>
    private static IEnumerable<(double, double)> Points(JsonElement series, double start)
    {
        foreach (var pair in series.GetProperty("values").EnumerateArray())
        {
            if (double.TryParse($"{pair[1]}", CultureInfo.InvariantCulture, out var value) && double.IsFinite(value))
                yield return (pair[0].GetDouble() - start, value);
        }
    }

    [GeneratedRegex(@"\{\{(\w+)\}\}")]
    private static partial Regex Label();
}
