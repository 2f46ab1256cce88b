using System.Diagnostics;
using Divvy.Lab.Benchmarking.Loads;
using Divvy.Lab.EtcdLab.Stages;
using Divvy.Lab.Experiments;

namespace Divvy.Lab.EtcdLab.Scenarios;

/// <summary>Slow disks under every log.</summary>
internal sealed class FsyncDelay()
    : EtcdScenario("fsync-delay", "no put is faster than the disk; a serializable range is", "puts", "ranges")
{
    private const string Syncs = "etcd_disk_wal_fsync_duration_seconds";

    private static readonly TimeSpan small = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan large = TimeSpan.FromSeconds(1);

    public override bool NeedsFailpoints => true;

    public override async Task RunAsync(EtcdStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        var puts = LoadPlan.Puts(stage.Scale.Clients);
        stage.Step($"{stage.Scale.Clients} clients put");
        var undisturbed = await stage.RunAsync(puts);
        report.Add(AllServed("puts before", undisturbed));

        stage.Step("every fsync of the log takes 100 ms more");
        await DelayedAsync(stage, report, small, puts);

        stage.Step($"1 s more, and {stage.Scale.FewClients} clients read in each way");
        var few = stage.Scale.FewClients;
        var loads = await DelayedAsync(
            stage, report, large, puts, LoadPlan.Ranges(few, isSerializable: true), LoadPlan.Ranges(few));
        report.Add(AllServed("serializable ranges", loads[1]));
        report.Add(Bar.Within("their mean", loads[1].Average * 1000, large.TotalMilliseconds / 4));

        stage.Step("the delay is removed");
        await stage.Faults.HealAsync();
        await stage.Members.RecoverAsync(TimeProvider.System);
        var afterwards = await stage.RunAsync(puts with { Clients = few });
        report.Add(Undelayed("fastest put afterwards", afterwards, small, undisturbed));
    }

    /// <summary>The first load is the puts.</summary>
    private static async Task<LatencySummary[]> DelayedAsync(
        EtcdStage stage, ScenarioReport report, TimeSpan delay, params LoadPlan[] plans)
    {
        await stage.Faults.SleepAsync(LabFaults.LogSync, delay, stage.Members.All);
        var clock = Stopwatch.StartNew();
        var before = await stage.Members.MetricsAsync();
        var loads = await stage.RunTogetherAsync(plans);
        var after = await stage.Members.MetricsAsync();
        var syncs = Growth(before, after, page => page[$"{Syncs}_count"]).Max();
        report.Add(Delayed($"fastest put at {delay.TotalMilliseconds} ms", loads[0], delay));
        // One may have been under way at the first look.
        report.Add(Bar.AtMost("fsyncs of a member meanwhile", syncs, Math.Ceiling(clock.Elapsed / delay) + 1));
        stage.Note($"the members report {MeanMs(before, after, Syncs):0.0} ms an fsync"
            + $" and {LeaderChanges(before, after)} changes of leader");
        return loads;
    }
}
