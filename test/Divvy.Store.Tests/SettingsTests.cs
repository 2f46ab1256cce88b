using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Disk;
using Divvy.Store.Tests.Conformance;
using Divvy.TestKit;
using static Divvy.Store.Tests.Conformance.Api;

namespace Divvy.Store.Tests;

/// <summary>What the settings that etcd has too do to clients, and not to the store's own process.</summary>
public sealed class SettingsTests
{
    private const string Compacted = "etcdserver: mvcc: required revision has been compacted";

    [Theory]
    [InlineData(100, 1000, 2)]
    [InlineData(100, 700, 1)]
    [InlineData(50, 700, 2)]
    [InlineData(250, 1250, 2)]
    [InlineData(500, 5000, 8)]
    public async Task Lease_OfAClient_OutlivesAnElectionAndAHalf(int heartbeatMs, int electionMs, long least)
    {
        await using var store = new ClockedStore(new()
        {
            HeartbeatInterval = TimeSpan.FromMilliseconds(heartbeatMs),
            ElectionTimeout = TimeSpan.FromMilliseconds(electionMs),
        });

        (await store.Client.GrantAsync(1)).TTL.ShouldBe(least);
        (await store.Client.GrantAsync(least + 1)).TTL.ShouldBe(least + 1);
    }

    [Fact]
    public async Task Lease_OfItsOwnProcess_EndsAfterOneSecond()
    {
        await using var store = new ClockedStore(new());
        await store.Own.PutAsync("session", "", (await store.Own.GrantAsync(1)).ID);
        await store.Client.PutAsync("lock", "", (await store.Client.GrantAsync(1)).ID);
        await using var watch = await WatchClient.OpenAsync(store.Own.Channel);
        await watch.CreateAsync(new WatchCreateRequest { Key = Bytes("session") });

        store.Pass(1.1);

        await watch.EventsAsync(1);
        (await store.Own.GetAsync("session")).ShouldBeNull();
        (await store.Own.GetAsync("lock")).ShouldNotBeNull();
    }

    [Fact]
    public async Task Limits_Lowered_HoldForClientsOnly()
    {
        await using var store = new ClockedStore(new() { MaxTxnOperations = 1, MaxRequestBytes = 100 });
        var wide = new TxnRequest { Success = { Op(NewPut("a", "")), Op(NewPut("b", "")) } };
        var large = NewPut("a", new string('x', 100));

        await store.Client.TxnAsync(wide)
            .ShouldBeRefusedAsync(RpcStatusCode.InvalidArgument, "etcdserver: too many operations in txn request");
        await store.Client.PutAsync(large)
            .ShouldBeRefusedAsync(RpcStatusCode.InvalidArgument, "etcdserver: request is too large");
        await store.Own.TxnAsync(wide);
        await store.Own.PutAsync(large);
    }

    [Fact]
    public async Task Request_AsLargeAsOneMemberAllows_ReachesTheOther()
    {
        var count = 0;
        await using var cluster = await ServedCluster.StartAsync(2, options => options with
        {
            MaxRequestBytes = count++ == 0 ? 20 << 20 : 100,
            ElectionTimeout = TimeSpan.FromSeconds(2),
        });

        await using var watch = await WatchClient.OpenAsync(cluster.Members[1].Channel);
        await watch.CreateAsync(new WatchCreateRequest { Key = Bytes("large") });

        // On a busy machine the call's time may be over before the write has arrived.
        await Record.ExceptionAsync(() => new Api(cluster.Members[0].Channel).PutAsync("large", new string('x', 17 << 20)));

        (await watch.EventsAsync(1))[0].Kv.Value.Length.ShouldBe(17 << 20);
    }

    [Fact]
    public async Task Token_IdleForItsTime_Ends()
    {
        await using var store = new ClockedStore(new() { TokenTtl = TimeSpan.FromSeconds(3) });
        var root = await new AuthApi(store.Client.Channel).EnableAsync();

        store.Pass(2.9);
        await root.Api.PutAsync("a", "");
        store.Pass(3);

        await root.Api.PutAsync("a", "").ShouldBeRefusedAsync(RpcStatusCode.Unauthenticated, AuthApi.InvalidToken);
    }

    [Theory]
    [InlineData(300, 0, 4)]
    [InlineData(0, 3, 3)]
    public async Task History_BeyondWhatIsRetained_IsCompacted(int seconds, long revisions, long oldest)
    {
        await using var store = new ClockedStore(
            new() { RetainedTime = TimeSpan.FromSeconds(seconds), RetainedRevisions = revisions });
        for (var revision = 2; revision <= 6; revision++)
        {
            await store.Client.PutAsync("a", "");
            store.Pass(revision == 4 ? 299 : 0);
        }

        await ReadAsync(2);
        store.Pass(2);

        await ReadAsync(oldest);
        await ReadAsync(oldest - 1).ShouldBeRefusedAsync(RpcStatusCode.OutOfRange, Compacted);

        Task ReadAsync(long at) => store.Client.RangeAsync(new RangeRequest { Key = Bytes("a"), Revision = at });
    }

    [Fact]
    public async Task Member_WithoutPeers_ListsEtcdsDefaultUrl()
    {
        await using var store = new ClockedStore(new());

        var list = await store.Client.CallAsync(EtcdMethods.MemberList, new MemberListRequest());

        list.Members.Single().PeerURLs.ShouldBe(["http://localhost:2380"]);
    }

    [Fact]
    public void Settings_ThatCannotBe_AreAllNamed()
    {
        var failure = Should.Throw<ArgumentException>(() => new EmbeddedStore(new()
        {
            MaxRequestBytes = 33 << 20,
            TokenTtl = TimeSpan.Zero,
            WatchLimits = new() { ProgressInterval = TimeSpan.Zero },
            RetainedTime = TimeSpan.FromHours(1),
            RetainedRevisions = 1,
        }));

        failure.Message.ShouldMatch("MaxRequestBytes.*TokenTtl.*ProgressInterval.*RetainedTime");
    }

    [Fact]
    public void DataFolder_OfAnEtcd_IsRefusedAndLeftAlone()
    {
        using var folder = new TempDirectory();
        var database = Path.Combine(Directory.CreateDirectory(folder.File("member/snap")).FullName, "db");
        File.WriteAllText(database, "keys");

        Should.Throw<DiskException>(() => EmbeddedStore.Open(new() { DataDirectory = folder.Path }))
            .Message.ShouldContain("the data of an etcd");

        Directory.GetFiles(folder.Path, "*", SearchOption.AllDirectories).ShouldBe([database]);
    }
}
