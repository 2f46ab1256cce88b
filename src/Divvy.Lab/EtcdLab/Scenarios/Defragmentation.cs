using System.Diagnostics;
using Divvy.Lab.EtcdLab.Stages;
using Divvy.Lab.Experiments;
using Divvy.Rpc;

namespace Divvy.Lab.EtcdLab.Scenarios;

/// <summary>Space that compaction freed is given back, one member at a time; then slowly, under load.</summary>
internal sealed class Defragmentation()
    : EtcdScenario("defrag", "a defragmentation shrinks one member, and the others serve meanwhile", "defrag")
{
    private const int Keys = 3000;
    private const int PutsPerSecond = 200;

    private static readonly TimeSpan delay = TimeSpan.FromSeconds(10);

    public override async Task RunAsync(EtcdStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        var (members, few, rate) = (stage.Members, stage.Scale.FewClients, stage.Scale.Spread(2 * Keys));
        var (_, follower) = await members.RolesAsync();
        stage.Step($"{Keys} values of 10 kB are put, replaced by values of 100 B, and compacted");
        var large = await stage.RunAsync(LoadPlan.Puts(few, 10_000, Keys) with { Total = Keys, Rate = rate });
        var small = LoadPlan.Puts(few, 100, Keys) with { Total = Keys, Rate = rate };
        report.Add(AllServed("puts", large, await stage.RunAsync(small)));
        await members.CompactAsync(follower);
        await stage.RunAsync(small);
        var before = await members.StatusAsync();

        stage.Step($"{stage.Target.Names[follower]} is defragmented");
        await members.DefragmentAsync(follower);
        var left = before.Zip(await members.StatusAsync(), (was, now) => 100.0 * now.DbSize / was.DbSize).ToList();
        stage.Note($"it had {before[follower].DbSize / Megabyte:0.0} MB");
        report.Add(Bar.AtMost("its size, relative to before", left[follower], 50, "%"));
        report.Add(Bar.AtMost("members that shrank", left.Count(percent => percent < 90), 1));
        await stage.RunAsync(small);

        if (stage.CanHoldUpAMember("a slow defragmentation"))
        {
            await SlowlyAsync(stage, report, ofLeader: false);
            await SlowlyAsync(stage, report, ofLeader: true);
        }
        var revision = await members.SettleAsync();
        var hashes = await Task.WhenAll(members.All.Select(member =>
            members.CallAsync(member, EtcdMethods.HashKV, new() { Revision = revision })));
        report.Add(Bar.IsTrue("all members hold the same data", hashes.DistinctBy(answer => answer.Hash).Count() == 1));
        report.Add(Bar.AtLeast("keys left", await members.CountAsync(LoadPlan.Prefix), Keys));
    }

    private static async Task SlowlyAsync(EtcdStage stage, ScenarioReport report, bool ofLeader)
    {
        var (leader, follower) = await stage.Members.RolesAsync();
        var (slow, other, role) = ofLeader ? (leader, follower, "the leader") : (follower, leader, "a follower");
        stage.Step($"{role}, {stage.Target.Names[slow]}, is defragmented with a delay of 10 s, under puts");
        await stage.Faults.SleepAsync(LabFaults.Defragment, delay, slow);
        var defragmenting = TimedAsync();
        var puts = LoadPlan.Puts(stage.Scale.FewClients, 100, Keys) with { Rate = PutsPerSecond };
        var loads = await Task.WhenAll(new[] { slow, other }.Select(member => stage.RunAsync(
            puts with { Name = $"at {stage.Target.Names[member]}", Member = member, Until = defragmenting })));
        report.Add(Bar.AtLeast(
            $"defragmenting {role}", await defragmenting, delay.TotalMilliseconds - TimerSlackMs, "ms"));
        report.Add(AllServed("puts at another member", loads[1]));
        await stage.Faults.HealAsync();

        async Task<double> TimedAsync()
        {
            var clock = Stopwatch.StartNew();
            await stage.Members.DefragmentAsync(slow);
            return clock.Elapsed.TotalMilliseconds;
        }
    }
}
