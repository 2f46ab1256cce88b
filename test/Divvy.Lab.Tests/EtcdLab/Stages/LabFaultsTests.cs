using Divvy.Commands.Output;
using Divvy.Lab.EtcdLab.Clusters;
using Divvy.Lab.EtcdLab.Stages;
using Divvy.TestKit.Http;

namespace Divvy.Lab.Tests.EtcdLab.Stages;

public sealed class LabFaultsTests
{
    [Fact]
    public async Task Sleep_AnOldGofailWithEtcdsOwnName_IsSetAndTakenBackOnce()
    {
        await using var gofail = await FakeServer.StartAsync(200, "etcd/wal/walAfterSync=\netcd/wal/walBeforeSync=\n");
        using var http = new LabHttp();
        var faults = new LabFaults(new LabTarget(new() { Endpoints = [] }, [gofail.Address], []), http);

        await faults.SleepAsync(LabFaults.LogSync, TimeSpan.FromSeconds(1), 0);
        var missing = await Should.ThrowAsync<CommandException>(faults.SleepAsync(LabFaults.Commit, TimeSpan.FromSeconds(1), 0));
        await faults.HealAsync();
        await faults.HealAsync();

        missing.Message.ShouldEndWith("has no failpoint beforeCommit");
        gofail.Requests.Where(request => request != "GET /")
            .ShouldBe(["PUT /etcd/wal/walBeforeSync sleep(1000)", "DELETE /etcd/wal/walBeforeSync"]);
    }
}
