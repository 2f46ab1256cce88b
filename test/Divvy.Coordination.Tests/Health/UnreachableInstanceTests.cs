using Divvy.Coordination.Layout;
using Divvy.Coordination.Tests.Fixtures;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;

namespace Divvy.Coordination.Tests.Health;

public sealed class UnreachableInstanceTests(StoreFixture stores) : IClassFixture<StoreFixture>
{
    [Fact]
    public async Task Report_ToAnotherServerThanTheLeader_MovesTheShardsAwayAndBack()
    {
        await using var cluster = await TestCluster.StartAsync(stores, StoreKind.Embedded, new NamespaceConfig { Shards = 4 });
        var (a, b) = (await cluster.JoinAsync("a"), await cluster.JoinAsync("b"));
        await a.UntilAsync(self => self.Active == 2, "its share");
        var second = await cluster.AddServerAsync();
        await second.Server.Mirror.WaitUntilAsync(state => state.Find(TestCluster.Space) is not null, default).Within("the mirror");
        using var http = await cluster.First.ServeAsync();

        await ReportAsync(ProbeResult.Unreachable);
        await b.UntilAsync(self => self.Active == 4, "all shards");
        (await http.GetStringAsync("/api/v1/safety")).ShouldContain("callers cannot reach a in orders (1 of 1 callers cannot connect");
        await cluster.First.Log.WaitForAsync("is unreachable");

        await ReportAsync(ProbeResult.Reached);
        await a.UntilAsync(self => self.Active == 2, "its share again");

        async Task ReportAsync(ProbeResult result) => await second.Channel.UnaryAsync(ShardingMethods.ReportProbes, new ProbeReport
        {
            Namespace = TestCluster.Space,
            Caller = "router",
            Results = { [a.Session] = result, [b.Session] = ProbeResult.Reached },
        });
    }
}
