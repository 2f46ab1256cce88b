using Divvy.Client.Etcd;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Tests.Fixtures;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;

namespace Divvy.Coordination.Tests.Values;

public sealed class HistoryTrimmerTests(StoreFixture stores) : IClassFixture<StoreFixture>
{
    private const int KeptRevisions = 20;

    [Fact]
    public async Task Server_AfterARestart_CompactsWhatEarlierRunsHaveLeft()
    {
        await using var cluster = await TestCluster.StartAsync(stores, StoreKind.Embedded, new NamespaceConfig());
        var store = cluster.First.Store;
        var instance = await cluster.JoinAsync("a");
        var key = EtcdRange.Key($"{cluster.Prefix}-earlier");
        var first = await store.PutAsync($"{cluster.Prefix}-earlier", new byte[1]);
        var last = first;
        while (last < first + (2 * KeptRevisions))
            last = await store.PutAsync($"{cluster.Prefix}-earlier", new byte[1]);
        var restarted = await cluster.AddServerAsync(options => options with { CompactAfterBytes = KeptRevisions * 256 });
        var request = new SyncCrashesRequest { Namespace = TestCluster.Space, Instance = "a", Session = instance.Session, Runs = new() };

        await restarted.Channel.UnaryAsync(ValueMethods.SyncCrashes, request, null, default);

        await Eventually.HoldsAsync(() => Should.ThrowAsync<EtcdException>(store.GetAsync(key, new() { Revision = first })));
        (await store.GetAsync(key, new() { Revision = last })).First.ShouldNotBeNull();
    }
}
