using Divvy.Lab.Experiments;
using Divvy.TestKit;
using Divvy.TestKit.Etcd;

namespace Divvy.Cli.Tests.Systems;

/// <summary>Short forms of three labs in the README's table. <c>EtcdLabTests</c> and <c>NodeClusterTests</c> run the
/// other two systems.</summary>
[Collection(nameof(AloneCollection))]
[Trait("Category", "Slow")]
[Trait("Category", "Essential")]
public sealed class LabTests
{
    [EtcdFact]
    public async Task Failover_OnEtcdWithADelayedHandoff_IsSafeNoticesTheDelayAndLeavesNoKeys()
    {
        await using var etcd = await EtcdProcess.StartNewAsync();

        var result = await LabResult.RunSafelyAsync(
            $"failover --etcd {etcd.Endpoint} --only drain,scale,kill --instances 3 --shards 24 --rps 50 --handoff-delay 2s");

        result.Names.ShouldBe(["drain", "scale", "kill"]);
        result.BarOf("drain", "failed requests").Measured.ShouldBe(0);
        result.BarOf("scale", "failed requests").Measured.ShouldBe(0);
        result.BarOf("drain", "longest gap").Passed.ShouldBeFalse();
        result.Verdict.ShouldNotBe(Verdict.Pass);
        (await etcd.ControlAsync("get", "", "--prefix", "--keys-only")).Trim().ShouldBeEmpty();
    }

    [InstalledFact("node", "npm")]
    public async Task Kcl_PhasesOfTheGuide_BalanceAndLoseNoRecord()
    {
        using var report = new TempDirectory();

        var result = await LabResult.RunSafelyAsync("kcl --only phase-3 --rps 100 --lease-duration 20s --report", report.Path);

        result.Names.ShouldBe(["phase-1", "phase-2", "phase-3", "records"]);
        File.ReadAllText(report.File("report.md")).ShouldContain("6/6/6/6/6 (it is 6/6/6/6/6)");
    }

    [InstalledFact("node", "npm")]
    public async Task Kcl_CapAndChildren_HoldOnBothLeaseStores()
    {
        foreach (var store in (string[])["dynamodb", "divvy"])
        {
            using var report = new TempDirectory();

            var result = await LabResult.RunSafelyAsync($"kcl --only cap,children --lease-store {store} --lease-duration 20s --report", report.Path);

            result.Names.ShouldBe(["cap", "children"]);
            File.ReadAllText(report.File("report.md")).ShouldContain("min(10, ceil(20 / 3)) = 7 (it is 7/7/6)");
        }
    }

    [Fact]
    public async Task HotPartition_UnderSkewedLoad_NamesTheHotKeyAndCachesIt()
    {
        var result = await LabResult.RunSafelyAsync("hot-partition run --only zipfian,comparison --duration 5s --prometheus-port 0");

        result.BarOf("zipfian", "user-0 is named as hot").Passed.ShouldBeTrue();
        result.BarOf("comparison", "requests that reach the shard with cache").Measured.ShouldBe(1);
    }
}
