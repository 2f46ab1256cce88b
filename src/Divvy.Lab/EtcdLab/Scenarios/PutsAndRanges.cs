using Divvy.Lab.EtcdLab.Stages;
using Divvy.Lab.Experiments;

namespace Divvy.Lab.EtcdLab.Scenarios;

/// <summary>A healthy cluster: its metrics count what its clients saw.</summary>
internal sealed class PutsAndRanges()
    : EtcdScenario("puts-and-ranges", "a put is applied by every member, a range by one", "etcd", "puts", "ranges")
{
    public override async Task RunAsync(EtcdStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        await stage.Members.SettleAsync();
        var before = await stage.Members.MetricsAsync();
        var puts = LoadPlan.Puts(stage.Scale.Clients);
        stage.Step($"{stage.Scale.Clients} clients put");
        var alone = await stage.RunAsync(puts);
        stage.Step($"{stage.Scale.FewClients} more read");
        var both = await stage.RunTogetherAsync(puts, LoadPlan.Ranges(stage.Scale.FewClients));
        await stage.Members.SettleAsync();
        var after = await stage.Members.MetricsAsync();

        var (written, read) = (alone.Count + both[0].Count, both[1].Count);
        var applied = Growth(before, after, page => page["etcd_mvcc_put_total"]);
        var ranges = Growth(before, after, page => page["etcd_mvcc_range_total"]);
        report.Add(AllServed("puts", alone, both[0]));
        report.Add(AllServed("ranges", both[1]));
        report.Add(Bar.AtLeast("puts applied by the member with the fewest", applied.Min(), written));
        report.Add(Bar.AtLeast("puts counted as handled", Handled("Put"), written));
        report.Add(Bar.AtLeast("ranges counted as handled", Handled("Range"), read));
        report.Add(Bar.AtMost("members that read for one range", ranges.Sum() / Math.Max(1, Handled("Range")), 1.5));
        var syncs = Growth(before, after, page => page["etcd_disk_wal_fsync_duration_seconds_count"]);
        report.Fact($"one fsync carried {applied.Sum() / Math.Max(1, syncs.Sum()):0.0} puts");

        double Handled(string method) => Growth(before, after, page =>
            page.Sum("grpc_server_handled_total", ("grpc_method", method), ("grpc_code", "OK"))).Sum();
    }
}
