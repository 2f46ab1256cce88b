using Divvy.Client.Routing;
using Divvy.Client.Servers;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;

namespace Divvy.Client.Tests.EndToEnd;

[Trait("Category", "Slow")]
public sealed class LargeNamespaceTests
{
    private const int Shards = 12_000;

    [Fact]
    public async Task Routers_ManyAtOnceWithATableAboveFourMegabytes_AllGetIt()
    {
        await using var cluster = await LocalCluster.StartAsync("counters", Shards);
        var address = new Uri($"http://127.0.0.1:1/{new string('a', 400)}");
        await using var channels = ServerChannels.Connect([cluster.Address]);
        await using var host = new Client.Hosting.ShardHost(
            new() { Namespace = "counters", InstanceId = "a", Servers = [cluster.Address], Address = address }, new CounterHandler(), channels);
        await host.StartAsync();
        await Eventually.Until(async () => (await ReadTableAsync(channels)).Routes.Count(route => route is { Activating: false, Owner: not null }) == Shards, "all shards");

        var tables = await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => ReadTableAsync(channels))).Within("the tables");

        tables[0].CalculateSize().ShouldBeGreaterThan(4 << 20);
        tables.ShouldAllBe(table => table.Snapshot && table.Credential != null && table.Routes.Count == Shards);
        await using var router = new ShardRouter(new() { Namespace = "counters", Servers = [cluster.Address] }, channels);
        router.Start();
        (await router.WaitForTableAsync().Within("a router's table")).Find("apples")!.Address.ShouldStartWith("http://127.0.0.1:1/aaa");
        host.Kill();
    }

    private static async Task<RoutingUpdate> ReadTableAsync(ServerChannels channels) => await channels[0]
        .ServerStreamAsync(ShardingMethods.WatchRouting, new WatchRoutingRequest { Namespace = "counters", UsesCredentials = true }, null, default)
        .FirstAsync();
}
