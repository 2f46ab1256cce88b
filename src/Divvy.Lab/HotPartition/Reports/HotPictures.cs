using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Stages;
using Divvy.Lab.Load.Profiles;
using Divvy.Lab.Pictures;

namespace Divvy.Lab.HotPartition.Reports;

/// <summary>The pictures of a report, by their file names. Pure.</summary>
internal static class HotPictures
{
    private const int TopKeys = 5;

    public static IReadOnlyList<ReportPicture> Draw(
        IReadOnlyList<HotRun> runs,
        IReadOnlyList<(double Seconds, double[] PerSecond)> loads,
        IReadOnlyList<(double Seconds, string What)> marks)
    {
        var pictures = new List<ReportPicture>();
        Add("load", "Requests per second that reach each shard", title => LineChart.Draw(
            title,
            [
                .. Enumerable.Range(0, HotSettings.Shards).Select(shard => new ChartLine(
                    $"shard {shard}", [.. loads.Select(load => (load.Seconds, load.PerSecond[shard]))])),
            ],
            marks));
        var celebrity = runs.Where(run => run.Load.Streams.ContainsKey(LoadProfile.CelebrityTraffic)).ToList();
        if (celebrity.Count > 0)
        {
            Add("latency", "Latency under the same load, with and without cache", title => BarChart.Draw(
                title, "ms",
                [
                    .. celebrity.SelectMany((run, group) => new[]
                    {
                        ($"{run.Name}, median", run.Load.Overall.P50Ms, group),
                        ($"{run.Name}, p95", run.Load.Overall.P95Ms, group),
                    }),
                ]));
            Add("hits", "Cache hits at the gateway, in percent", title => LineChart.Draw(
                title, [.. celebrity.Select(run => new ChartLine(run.Name, Hits(run.Load.Seconds)))], [], limit: 100));
        }
        if (runs.Count > 0)
        {
            Add("keys", "The most requested keys, in percent of all requests", title => BarChart.Draw(
                title, "%",
                [
                    // The celebrity's loads all ask for the same.
                    .. runs.DistinctBy(run => string.Join(' ', run.Load.Streams.Keys) + run.Load.TopKeys[0].Key)
                        .SelectMany((run, group) => run.Load.TopKeys.Take(TopKeys).Select(key =>
                            ($"{key.Key} ({run.Load.Profile.Name})", PercentOf(key.Count, run.Load), group))),
                ]));
        }
        return pictures;

        void Add(string name, string title, Func<string, string> draw) => pictures.Add(new(name, title, draw(title)));
    }

    private static double PercentOf(long count, ProfileReport load) => 100.0 * count / load.Overall.Count;

    private static IReadOnlyList<(double, double)> Hits(IReadOnlyList<ProfileSecond> seconds) =>
        [.. seconds.Select((second, at) => (at + 0.5, 100.0 * second.Hits / Math.Max(1, second.Count)))];
}
