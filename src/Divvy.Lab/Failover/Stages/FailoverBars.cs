using Divvy.Lab.Experiments;
using Divvy.Lab.Load;
using Divvy.Lab.Measurement;

namespace Divvy.Lab.Failover.Stages;

/// <summary>What several scenarios demand and tell.</summary>
internal static class FailoverBars
{
    /// <summary>Up to 32 shards move at once, and a request waits for two steps of each: the change of owner and the
    /// activation. A step costs about as much as a request.</summary>
    private const int HandoffRoundTrips = 64;

    /// <summary>However slow the machine is, a limit does not grow by more.</summary>
    private const double MaxAllowanceMs = 1_000;

    private const double LongestGapMs = 50;

    /// <summary>Returns the limit for something that takes a fixed time and then moves a group of shards.</summary>
    public static double HandoffLimitMs(this Baseline baseline, double fixedMs) =>
        Math.Min(baseline.LimitMs(fixedMs, HandoffRoundTrips), fixedMs + MaxAllowanceMs);

    /// <summary>Requests that only ran out of time can be the machine's fault. No other failure can.</summary>
    public static Bar NoFailedRequests(LoadReport load) => Bar.None("failed requests", load.Failed) with
    {
        DependsOnSpeed = load.Failed > 0 && load.Failures.Keys.All(LoadRunner.IsLate),
    };

    /// <summary>On an overloaded machine, sessions expire and loads look uneven, which rightly moves shards.</summary>
    public static Bar FewestMoves(int moves, int fewest) => Bar.AtMost("moves", moves, fewest).UnlessOverloaded();

    /// <summary>Adds the bar that belongs to every scenario: nobody overlapped since it began.</summary>
    public static void RequireNoOverlap(this ScenarioReport report, LabStage stage, Disturbance disturbance)
    {
        var audit = stage.Audit();
        var overlaps = audit.Overlaps.Where(overlap => overlap.To >= disturbance.StartNs).ToList();
        report.Add(Bar.None("overlaps", overlaps.Count));
        report.Add(Bar.None("generations that did not grow", audit.GenerationFaults.Count));
        foreach (var overlap in overlaps.Take(3))
        {
            report.Fact(
                $"overlap on {overlap.First.Shard}: {overlap.First.Instance} and {overlap.Second.Instance} "
                + $"for {(overlap.To - overlap.From) / 1e6:0.0} ms");
        }
    }

    /// <summary>Adds the bars of a planned move under load: nothing failed, nobody waited long.</summary>
    public static void RequireNoFailure(this ScenarioReport report, LoadReport load, Baseline baseline)
    {
        var longestGapMs = baseline.HandoffLimitMs(LongestGapMs);
        report.Add(NoFailedRequests(load));
        report.Add(Bar.Within("longest gap of a moved shard, p99", load.Moved.P99Ms, longestGapMs));
        report.Add(Bar.None("responses from a former owner", load.StaleAnswers));
        report.Describe(load);
    }

    public static void Describe(this ScenarioReport report, LoadReport load)
    {
        report.Fact(
            $"load: {load.Sent} sent at {load.RequestsPerSecond:0} per second, {load.Failed} failed, "
            + $"latency p50 {load.P50Ms:0.0} ms, p99 {load.P99Ms:0.0} ms, max {load.MaxMs:0.0} ms");
        report.Fact($"longest gaps: moved {load.Moved}; all {load.Shards}");
        foreach (var (kind, count) in load.Failures)
            report.Fact($"failed, {kind}: {count}");
    }

    /// <summary>Adds how long nobody held the shards that changed, and marks the changes on the timeline.</summary>
    public static void DescribeChanges(
        this ScenarioReport report,
        LabStage stage,
        Disturbance disturbance,
        IReadOnlyList<OwnershipChange> changes)
    {
        var gaps = stage.Audit().Gaps.Where(gap => gap.Start >= disturbance.StartNs)
            .Select(gap => gap.Nanoseconds / 1e6).ToList();
        report.Fact($"revoke to activate: {gaps.Count} times, {Quantile.Describe(gaps)}");
        if (changes.Count == 0)
            return;
        Mark(0, "first shard active elsewhere");
        Mark(changes.Count / 2, "half of them");
        Mark(changes.Count - 1, $"all {changes.Count}");

        void Mark(int index, string what) => report.Mark(disturbance.Since(changes[index].ActivatedNs), what);
    }
}
