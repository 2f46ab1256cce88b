using Divvy.Client.Etcd;
using Divvy.Client.Hosting;
using Divvy.Client.Routing;
using Divvy.Client.Servers;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Tests.Fixtures;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Store;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.Extensions.Logging;

namespace Divvy.Coordination.Tests.Mirror;

/// <summary>A server, an instance and a router whose store is no longer the one that they have seen (D9 in
/// docs/design/history.md). Nobody raises the generations.</summary>
[Trait("Category", "Slow")]
public sealed class ChangedStoreTests : IAsyncLifetime
{
    private const string Space = "orders";
    private const int Shards = 2;

    /// <summary>More revisions than a test writes otherwise.</summary>
    private const int Lead = 200;

    private static readonly StoreLayout layout = new("");
    private static readonly EtcdRange everything = EtcdRange.Between(layout.RangeStart, layout.RangeEnd);

    private readonly DisposableGroup parts = new();
    private readonly CollectedLog log = new(LogLevel.Warning);
    private SwitchedChannel toStore = null!;
    private SwitchedChannel toServer = null!;
    private IEtcdClient store = null!;
    private CoordinationServer server = null!;
    private ShardHost host = null!;
    private ShardRouter router = null!;

    public enum Change
    {
        Restored,

        /// <summary>Other users of the store have since written more revisions than it has lost.</summary>
        RestoredAndPassed,
        Emptied,

        /// <summary>By the store of another cluster, which has higher revisions and has compacted its history.</summary>
        Replaced,
    }

    public static TheoryData<Change> Changes => [.. Enum.GetValues<Change>()];

    public async Task InitializeAsync()
    {
        toStore = new(StartStore());
        store = parts.Own(EtcdClient.InProcess(toStore));
        await AdvanceAsync(store, Lead);
        (server, var services) = await StartServerAsync(store);
        toServer = new(services);
        host = await StartHostAsync("a", toServer);
        var options = new ShardRouterOptions { Namespace = Space, Servers = [new("http://127.0.0.1:1")] };
        router = parts.Own(new ShardRouter(options, new([toServer]), null, new Logger<ShardRouter>(log)));
        router.Start();
        await FollowedAsync();
    }

    public async Task DisposeAsync()
    {
        host.Kill();
        await parts.DisposeAsync();
        log.Dispose();
    }

    [Theory, MemberData(nameof(Changes))]
    public async Task Server_ThatKeepsRunning_StopsServing_AndItsInstanceAndRouterNameTheCause(Change change)
    {
        await toStore.SwitchAsync(await PrepareAsync(change));

        await Eventually.Until(() => server.Mirror.StoreWentBack, "the server notices it");
        await Eventually.Until(() => router.LastFailure?.Detail.Contains("raise-generations") == true, "the router's cause");
        await Eventually.Until(() => !host.HasSession, "the end of the session");
        await Eventually.Until(
            () => log.Lines.Any(line => line.Contains("cannot register") && line.Contains("raise-generations")), () => log.Text);
    }

    [Fact]
    public async Task Server_ThatKeepsRunning_RenewsNoSessionThroughItsAdminApi()
    {
        var builder = TestApplication.CreateBuilder();
        builder.Services.AddAdminApi();
        var web = parts.Own(builder.Build());
        server.MapAdmin(web);
        await web.StartAsync();
        using var http = new HttpClient();
        var renewal = new Uri($"{web.Urls.Single()}/api/v1/sessions/{host.Session}/renewals");

        await toStore.SwitchAsync(await PrepareAsync(Change.Restored));
        await Eventually.Until(() => server.Mirror.StoreWentBack, "the server notices it");

        using var response = await http.PostAsync(renewal, null);
        (await response.Content.ReadAsStringAsync()).ShouldContain("raise-generations");
    }

    [Theory, MemberData(nameof(Changes))]
    public async Task Server_ThatStartsAgain_IsFollowedByTheRunningInstanceAndRouter(Change change)
    {
        var changed = Connect(await PrepareAsync(change));
        var former = server;
        (server, var services) = await StartServerAsync(changed);

        await toServer.SwitchAsync(services);
        await former.StopAsync();

        await FollowedAsync();
    }

    [Fact]
    public async Task Keys_ThatAreAllDeleted_AreFollowed_AndTheInstanceNamesItsMissingNamespace()
    {
        await store.DeleteAsync(everything);

        await Eventually.Until(() => router.Table.Count == 0, "an empty table");
        await Eventually.Until(() => !host.HasSession, "the end of the session");
        await Eventually.Until(() => log.Lines.Any(line => line.Contains("cannot register") && line.Contains(Space)), () => log.Text);
    }

    private static async Task AdvanceAsync(IEtcdClient client, int revisions)
    {
        for (var write = 0; write < revisions; write++)
            await client.PutAsync("other", "1"u8.ToArray());
    }

    /// <summary>Waits until the instance serves, and the router has, the generations that the store has.</summary>
    private Task FollowedAsync() => Eventually.HoldsAsync(() =>
    {
        var space = server.Mirror.Current.Get(Space);
        space.Shards.Count.ShouldBe(Shards);
        host.HasSession.ShouldBeTrue(log.Text);
        host.CountOwned().ShouldBe(Shards, log.Text);
        foreach (var (id, shard) in space.Shards)
        {
            (shard.Record.Owner?.Session).ShouldBe(host.Session);
            host.Shards.Single(one => one.Shard == id).Generation.ShouldBe(shard.Record.Generation);
            var route = router.Find(id).ShouldNotBeNull();
            (route.Owner, route.Generation).ShouldBe((shard.Record.Owner, shard.Record.Generation), log.Text);
        }

        return Task.CompletedTask;
    });

    private async Task<RpcServices> PrepareAsync(Change change)
    {
        var services = StartStore();
        var next = Connect(services);
        if (change is Change.Restored or Change.RestoredAndPassed)
        {
            await CopyAsync(next);
            await MoveShardsAwayAndBackAsync();
            await AdvanceAsync(next, change == Change.Restored ? 0 : 2 * Lead);
        }
        else if (change == Change.Replaced)
        {
            await AdvanceAsync(next, 2 * Lead);
            var (other, itsServices) = await StartServerAsync(next);
            await (await StartHostAsync("other", new InProcessChannel(itsServices))).StopAsync();
            await other.StopAsync();
            await next.CompactAsync(await next.PutAsync("other", "1"u8.ToArray()));
        }

        return services;
    }

    /// <summary>As a restore with etcd's own tools, it keeps the sessions.</summary>
    private async Task CopyAsync(IEtcdClient copy)
    {
        var keys = (await store.GetAsync(everything)).Items;
        foreach (var lease in keys.Select(key => key.Lease).Where(lease => lease != 0).Distinct())
            await copy.GrantAsync(TimeSpan.FromSeconds(2), lease);
        await copy.TxnAsync(EtcdTxn.If().Then(keys.Select(key => EtcdOp.Put(key.Key, key.Value, key.Lease))));
    }

    private async Task MoveShardsAwayAndBackAsync()
    {
        var visitor = await StartHostAsync("b", toServer);
        await Eventually.Until(() => visitor.CountOwned() > 0, "a move");
        await visitor.StopAsync();
        await FollowedAsync();
    }

    private RpcServices StartStore()
    {
        var services = new RpcServices();
        parts.Own(new EmbeddedStore(new EmbeddedStoreOptions { PollInterval = TimeSpan.FromMilliseconds(20) })).MapTo(services);
        return services;
    }

    private EtcdClient Connect(RpcServices services) => parts.Own(EtcdClient.InProcess(new InProcessChannel(services)));

    private async Task<(CoordinationServer Server, RpcServices Services)> StartServerAsync(IEtcdClient client)
    {
        var options = new CoordinationOptions
        {
            ServerId = "server-1",
            SessionTtl = TimeSpan.FromSeconds(2),
            ControllerTtl = TimeSpan.FromSeconds(2),
            SettleDelay = TimeSpan.FromMilliseconds(50),
        };
        var started = parts.Own(new CoordinationServer(options, client));
        var services = new RpcServices();
        started.MapTo(services);
        await started.StartAsync();
        await started.EnsureNamespaceAsync(Space, new NamespaceConfig { Shards = Shards });
        return (started, services);
    }

    private async Task<ShardHost> StartHostAsync(string id, IRpcChannel channel)
    {
        var options = new ShardHostOptions
        {
            Namespace = Space,
            InstanceId = id,
            Address = new("http://127.0.0.1:1"),
            DrainTimeout = TimeSpan.FromMilliseconds(200),
            DrainLinger = TimeSpan.Zero,
        };
        var started = parts.Own(new ShardHost(options, new Handler(), new ServerChannels([channel]), null, new Logger<ShardHost>(log)));
        await started.StartAsync();
        return started;
    }

    private sealed class Handler : IShardHandler;
}
