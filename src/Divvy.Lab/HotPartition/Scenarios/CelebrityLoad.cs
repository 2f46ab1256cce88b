using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Stages;
using Divvy.Lab.Load.Profiles;

namespace Divvy.Lab.HotPartition.Scenarios;

/// <summary>Part 6 of the runbook: one key that everybody wants. It hurts all who have keys on the same
/// shard.</summary>
internal sealed class CelebrityLoad()
    : Scenario<HotStage>("celebrity", "one very hot key overloads its shard")
{
    private const double SeenWithinMs = 1_000;

    public override async Task RunAsync(HotStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        var baseline = await stage.BaselineAsync(cancellationToken);
        await stage.Client.SetCacheAsync(false, cancellationToken);
        var seen = TimeSpan.Zero;
        var run = await stage.LoadAsync(
            "without cache", "celebrity",
            async () => seen = await HeatSight.WaitAsync(stage.Client, LoadProfile.Celebrity, cancellationToken),
            cancellationToken);
        report.Add(run.Load, baseline);
        var limitMs = baseline.LimitMs(SeenWithinMs, roundTrips: 2);
        report.Add(Bar.Within("time until the gateway calls the key hot", seen.TotalMilliseconds, limitMs));
        // Who is refused and asks again at once makes an overloaded shard's trouble worse.
        report.Add(Bar.None("requests that reached a shard twice", run.Accesses - run.Load.Overall.Count));
        report.Add(Bar.AtLeast("share of the busiest shard", run.HottestShare, 70, "%"));
        report.Add(Bar.IsTrue(
            "that shard names the key", run.Hottest.HotKeys.Any(key => key.Key == LoadProfile.Celebrity)));
        report.Add(Bar.AtLeast("p95 latency, which shows that it hurts", run.Load.Overall.P95Ms, 100, "ms"));
        report.Add(run.Shards);
    }
}
