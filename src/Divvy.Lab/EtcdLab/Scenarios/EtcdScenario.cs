using Divvy.Lab.Benchmarking.Loads;
using Divvy.Lab.EtcdLab.Stages;
using Divvy.Lab.Experiments;

namespace Divvy.Lab.EtcdLab.Scenarios;

/// <summary>A scenario of the etcd lab. Its bars are what holds for any store that is correct and speaks etcd's API;
/// how well one bears it is in its facts.</summary>
/// <param name="name">As the command line takes it.</param>
/// <param name="title">What it shows.</param>
/// <param name="dashboards">Those on which it is seen.</param>
internal abstract class EtcdScenario(string name, string title, params string[] dashboards)
    : Scenario<EtcdStage>(name, title)
{
    /// <summary>Timers count in ticks of a few milliseconds, and may end so much early.</summary>
    protected const double TimerSlackMs = 5;

    protected const double Megabyte = 1e6;

    public IReadOnlyList<string> Dashboards => dashboards;

    public virtual bool NeedsFailpoints => false;

    public virtual bool NeedsBridges => false;

    /// <summary>The lab's own cluster has a small quota for it.</summary>
    public virtual bool FillsTheStore => false;

    /// <summary>Nothing was acknowledged before the delay was over, and something was after it.</summary>
    protected static Bar Delayed(string name, LatencySummary load, TimeSpan delay) => load.Count == 0
        ? Bar.IsTrue($"{name}: there is one", false)
        : Bar.AtLeast(name, load.Fastest * 1000, delay.TotalMilliseconds - TimerSlackMs, "ms");

    /// <summary>Something was acknowledged within half of the delay, plus what it took undisturbed.</summary>
    protected static Bar Undelayed(string name, LatencySummary load, TimeSpan delay, LatencySummary? undisturbed = null)
    {
        if (load.Count == 0)
            return Bar.IsTrue($"{name}: there is one", false);
        var usualMs = 1000 * (undisturbed?.Fastest ?? 0);
        // At the whole delay, the check would also pass if the delay still applied.
        var limitMs = Math.Min((delay.TotalMilliseconds / 2) + usualMs, delay.TotalMilliseconds - TimerSlackMs);
        return Bar.Within(name, load.Fastest * 1000, limitMs);
    }

    /// <summary>Requests that only timed out can be the machine's fault. No other failure can.</summary>
    protected static Bar AllServed(string what, params LatencySummary[] loads)
    {
        if (loads.Any(load => load.Count == 0))
            return Bar.IsTrue($"{what} are served", false);
        var failed = loads.Sum(load => load.Failed);
        var late = loads.Sum(load => Refused(load, "request timed out"));
        return Bar.None($"failed {what}", failed) with { DependsOnSpeed = failed > 0 && failed == late };
    }

    protected static long Refused(LatencySummary load, string why) =>
        load.Errors.Where(error => error.Key.Contains(why, StringComparison.Ordinal)).Sum(error => error.Value);

    /// <summary>How much a number has grown at each member.</summary>
    protected static double[] Growth(MetricPage[] before, MetricPage[] after, Func<MetricPage, double> number) =>
        [.. before.Zip(after, (first, last) => number(last) - number(first))];

    /// <summary>The mean of what a histogram of seconds has seen in between, in milliseconds; 0 if nothing.</summary>
    protected static double MeanMs(MetricPage[] before, MetricPage[] after, string histogram) =>
        1000 * Growth(before, after, page => page.Sum($"{histogram}_sum")).Sum()
            / Math.Max(1, Growth(before, after, page => page.Sum($"{histogram}_count")).Sum());

    protected static double LeaderChanges(MetricPage[] before, MetricPage[] after) =>
        Growth(before, after, page => page["etcd_server_leader_changes_seen_total"]).Max();
}
