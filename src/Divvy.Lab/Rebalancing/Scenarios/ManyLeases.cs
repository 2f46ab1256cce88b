using Divvy.Lab.Experiments;
using Divvy.Lab.Measurement;
using Divvy.Lab.Rebalancing.Stages;

namespace Divvy.Lab.Rebalancing.Scenarios;

/// <summary>500 leases on ten workers, then on fifteen.</summary>
internal sealed class ManyLeases() : Scenario<KclStage>("many", "500 leases, ten workers become fifteen")
{
    private const int Before = 10;
    private const int After = 15;

    public override async Task RunAsync(KclStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        var shards = stage.Settings.ManyShards;
        await stage.StartWorkerAsync(1, [], cancellationToken);
        await stage.StartWorkersAsync(2, Before, [], cancellationToken);
        await stage.WaitUntilSettledAsync(shards, cancellationToken);
        var looks = stage.Looks.Count;
        var began = stage.Mark("workers 11 to 15 start");
        await stage.StartWorkersAsync(Before + 1, After, [], cancellationToken);
        var took = stage.Mark("they take part");
        var look = await stage.WaitForBalanceAsync(shards, cancellationToken);
        report.Fact($"balanced {(look.AtMs - began) / 1000:0.0} s after their processes were started: {look.Counts}");
        await stage.WaitUntilSettledAsync(shards, cancellationToken);
        // The workers themselves are the load here, so the undisturbed phase needs all fifteen.
        var baseline = await KclBaseline.MeasureAsync(stage, perSecond: 0, cancellationToken);
        report.CompareWith(baseline);
        var limit = baseline.LimitSeconds(stage.Settings.ManyLimit, KclBaseline.BalanceRoundTrips);
        report.Add(Bar.Within("balanced after all fifteen take part", (look.AtMs - took) / 1000, limit, "s"));
        report.Add(Bar.None("leases seen without owner", stage.Watch(looks).Abandoned));
        var gaps = stage.History.HandoffGaps(began).ToList();
        report.Fact($"handoffs to processes that have just started: {gaps.Count}, {Quantile.Describe(gaps)}");
        report.Fact($"a quiet shard is read at least every {stage.Settings.ManyMaxIdle.TotalSeconds:0} s here");
    }
}
