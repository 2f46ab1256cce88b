using System.Text;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Tests.Fixtures;
using Divvy.Rpc.Sharding;
using Divvy.TestKit.Clusters;

namespace Divvy.Coordination.Tests.Sessions;

public sealed class ProgressTests(StoreFixture stores) : IClassFixture<StoreFixture>
{
    [Fact]
    public async Task Progress_ToAnotherServer_ReachesTheLeaderAndLeavesTheRecordAlone()
    {
        await using var cluster = await TestCluster.StartAsync(stores, StoreKind.Embedded, new NamespaceConfig { Shards = 1 });
        var a = await cluster.JoinAsync("a", await cluster.AddServerAsync(), self => self.Answers = _ => false);
        await a.UntilRoleAsync("0", RoleKind.RoleActivating);
        using var http = await cluster.First.ServeAsync();

        await a.SendAsync(new() { Progress = new() { Session = a.Session, Shards = { new ShardProgress { Shard = "0", Status = "half" } } } });

        var seen = await cluster.UntilAsync(space => !space.Progress.IsEmpty, "the progress");
        seen.Progress.Values.Single().Sessions.ShouldBe([a.Session]);
        seen.Shards.Values.Single().Revision.Value.ShouldBe(a.Roles["0"].Revision);
        (await http.GetStringAsync($"/api/v1/namespaces/{TestCluster.Space}/shards")).ShouldContain("(loading: half)");
        await a.SendAsync(new() { Progress = new() { Session = a.Session } });
        await cluster.UntilAsync(space => space.Progress.IsEmpty, "its end");
    }

    [Fact]
    public async Task ActivationTimeout_Changed_ComesWithTheNextHeartbeat()
    {
        await using var cluster = await TestCluster.StartAsync(stores, StoreKind.Embedded, new NamespaceConfig { Shards = 1 });
        var a = await cluster.JoinAsync("a");
        using var http = await cluster.First.ServeAsync();

        using var change = new StringContent("""{"activationTimeoutMs":25000}""", Encoding.UTF8, "application/json");
        (await http.PatchAsync($"/api/v1/namespaces/{TestCluster.Space}", change)).EnsureSuccessStatusCode();
        await cluster.UntilAsync(space => space.Config!.ActivationTimeoutMs == 25_000, "the change");
        await a.SendHeartbeatAsync();

        await a.UntilAsync(self => self.LastAck?.ActivationTimeoutMs == 25_000, "the new timeout");
    }
}
