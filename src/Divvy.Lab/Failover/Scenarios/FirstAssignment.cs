using Divvy.Core.Hosting;
using Divvy.Lab.Experiments;
using Divvy.Lab.Failover.Stages;

namespace Divvy.Lab.Failover.Scenarios;

/// <summary>Many shards and many instances, all at once: how long until every shard is active.</summary>
internal sealed class FirstAssignment()
    : Scenario<LabStage>("first", "first assignment: many shards, many instances in one process")
{
    private const double LongestMs = 3_000;

    /// <summary>A slow machine gets this many times what it needed to start the server, if that is more.</summary>
    private const double ServerStarts = 6;

    public override async Task RunAsync(LabStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        var started = LabStage.NowNs;
        await stage.StartInstancesAsync(LabSettings.ManyInstances, http: false, cancellationToken);
        var registered = LabStage.NowNs;
        await stage.WaitAsync(
            "every shard is active", () => stage.Board.Holders.Count == stage.Shards, cancellationToken);
        var first = stage.Entries
            .Where(entry => entry.Event == JournalEvent.Activated)
            .GroupBy(entry => entry.Shard)
            .Select(group => group.Min(entry => entry.UnixNs))
            .ToList();
        await stage.SettleAsync(cancellationToken);

        var disturbance = new Disturbance(Math.Min(registered, first.Min()), new Dictionary<string, string>());
        var allActive = disturbance.Since(first.Max());
        report.Mark(disturbance.Since(started), $"process with {LabSettings.ManyInstances} instances starts");
        report.Mark(disturbance.Since(registered), "all instances are registered");
        report.Mark(disturbance.Since(first.Min()), "first shard active");
        report.Mark(allActive, $"all {stage.Shards} active");
        var startMs = stage.ServerStartTime.TotalMilliseconds;
        var limitMs = Math.Max(LongestMs, ServerStarts * startMs);
        report.Add(Bar.Within("all active after", allActive.TotalMilliseconds, limitMs));
        report.Fact($"undisturbed: the server started in {startMs:0} ms");
        report.Add(Bar.IsTrue("distributed evenly (most minus least at most 1)", stage.IsBalanced));
        var again = disturbance.Changes(stage.Entries).Count - stage.Shards;
        report.Fact($"{again} shards moved again until all had their share");
        report.RequireNoOverlap(stage, disturbance);
    }
}
