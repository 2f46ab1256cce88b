using Divvy.Lab.Benchmarking.Loads;
using Divvy.Lab.Pictures;

namespace Divvy.Lab.EtcdLab.Dashboards;

/// <summary>What the loads of a scenario saw, second by second. Pure.</summary>
internal static class ClientCharts
{
    public static PanelChart[] Of(IEnumerable<(string Name, LatencySummary Summary)> loads, DateTimeOffset began)
    {
        var start = began.ToUnixTimeMilliseconds() / 1000.0;
        return
        [
            Chart("served requests/s", "short", second => second.Sum(part => part.Count)),
            Chart("mean latency", "ms", Mean),
            Chart("slowest", "ms", second => second.Max(part => part.Count > 0 ? part.MaxMilliseconds : double.NaN)),
        ];

        static double Mean(IEnumerable<SecondSample> second) =>
            second.Sum(part => part.SumMilliseconds) / second.Sum(part => part.Count);

        PanelChart Chart(string title, string unit, Func<IEnumerable<SecondSample>, double> value) => new(title, unit,
        [
            .. from load in loads
               from sample in load.Summary.Timeline
               group sample by load.Name into samples
               let points = samples.GroupBy(sample => sample.UnixSecond).OrderBy(second => second.Key)
                   .Select(second => (Seconds: Math.Max(0, second.Key + 0.5 - start), Value: value(second)))
               select new ChartLine(samples.Key, [.. points.Where(point => !double.IsNaN(point.Value))]),
        ]);
    }
}
