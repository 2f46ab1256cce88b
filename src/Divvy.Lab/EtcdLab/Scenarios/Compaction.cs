using Divvy.Lab.Benchmarking.Sessions;
using Divvy.Lab.EtcdLab.Stages;
using Divvy.Lab.Experiments;

namespace Divvy.Lab.EtcdLab.Scenarios;

/// <summary>The same puts without and with compaction; then a member that cannot keep up.</summary>
internal sealed class Compaction()
    : EtcdScenario("compaction", "history grows until it is compacted; a lagging member rejects puts", "compaction")
{
    private const int Puts = 20_000;
    private const int Keys = 1000;
    private const int Rounds = 5;
    private const string TooMany = "too many requests";

    /// <summary>More than the 5,000 entries that a member may be behind.</summary>
    private const int Backlog = 8000;

    private static readonly TimeSpan stall = TimeSpan.FromSeconds(4);

    public override async Task RunAsync(EtcdStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        var puts = LoadPlan.Puts(stage.Scale.FewClients, 100, Keys);
        puts = puts with { Total = Puts, Rate = stage.Scale.Spread(Puts) };
        var first = await stage.Members.MetricsAsync();
        stage.Step($"{Puts} puts of 100 B to {Keys} keys");
        var plain = await stage.RunAsync(puts);
        var revision = await stage.Members.SettleAsync();
        var grown = await stage.Members.MetricsAsync();
        report.Add(Bar.AtLeast("bytes in use for each put", Growth(first, grown, InUse).Min() / Puts, 100));

        var interval = stage.Scale.Duration / Rounds;
        stage.Step($"the same again, compacted to {Keys} revisions every {interval.TotalSeconds:0.#} s");
        await using (new Chore(interval, new Compactor(stage.Session, Keys).CompactAsync, stage.Note))
            report.Add(AllServed("puts", plain, await stage.RunAsync(puts)));
        var last = await stage.Members.MetricsAsync();
        var removed = Growth(grown, last, page => page["etcd_debugging_mvcc_db_compaction_keys_total"]).Min();
        report.Add(Bar.AtMost("growth of what is in use", Growth(grown, last, InUse).Max() / Megabyte, 0, "MB"));
        report.Add(Bar.AtLeast("records that each member removed", removed, Puts));
        report.Add(Bar.IsTrue("an old revision is rejected", await stage.Members.IsCompactedAsync(revision)));
        report.Add(Bar.AtLeast("keys left", await stage.Members.CountAsync(LoadPlan.Prefix), Keys));

        if (stage.CanHoldUpAMember($"'{TooMany}'"))
            await OverloadAsync(stage, report);
    }

    private static double InUse(MetricPage page) => page["etcd_mvcc_db_total_size_in_use_in_bytes"];

    /// <summary>Whether a compaction alone holds a member up for long enough depends on the disk, so a failpoint does.
    /// A store may limit what waits to be applied or what waits for the log: the second is tried if the first is not
    /// refused.</summary>
    private static async Task OverloadAsync(EtcdStage stage, ScenarioReport report)
    {
        var (leader, follower) = await stage.Members.RolesAsync();
        var name = stage.Target.Names[follower];
        var flood = LoadPlan.Puts(1000) with { Total = Backlog, Rate = 0, Connections = 10, Member = leader };
        var few = LoadPlan.Puts(10) with { Name = $"at {name}", Total = 10, Member = follower };
        stage.Step($"{name} takes {stall.TotalSeconds} s for each commit, the leader gets {Backlog} puts");
        await stage.Faults.SleepAsync(LabFaults.Commit, stall, follower);
        await stage.RunAsync(few with { Name = "puts", Member = leader, Rate = 20 });
        await stage.RunAsync(flood);
        var refused = Refused(await stage.RunAsync(few with { Rate = 20 }), TooMany);
        await stage.Faults.HealAsync();
        if (refused == 0)
        {
            stage.Step($"the leader takes {stall.TotalSeconds} s for each fsync, and gets {Backlog} puts at once");
            await stage.Faults.SleepAsync(LabFaults.LogSync, stall, leader);
            refused = Refused(await stage.RunAsync(flood with { Clients = Backlog, Connections = 100 }), TooMany);
            await stage.Faults.HealAsync();
        }
        report.Add(Bar.AtLeast($"puts rejected with '{TooMany}'", refused, 1));
        stage.Step("the delay is removed");
        await stage.Members.RecoverAsync(TimeProvider.System);
        report.Add(AllServed("puts afterwards", await stage.RunAsync(few with { Name = "puts", Member = null })));
    }
}
