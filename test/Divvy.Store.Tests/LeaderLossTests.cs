using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Store.Tests.Conformance;
using static Divvy.Store.Tests.Conformance.Api;

namespace Divvy.Store.Tests;

/// <summary>A member that has lost its leader, and clients that would rather know.</summary>
[Trait("Category", "Slow")]
public sealed class LeaderLossTests
{
    private const string NoLeader = "etcdserver: no leader";

    private static readonly RpcCallOptions needsLeader =
        new() { Metadata = RpcMetadata.Empty.With("hasleader", "true"), Timeout = TimeSpan.FromSeconds(30) };

    /// <summary>Under the test runner's synchronization context, a handler would continue on another thread, and could
    /// read the clock after the test has advanced it.</summary>
    [Fact]
    public Task WithoutLeader_PatientCalls_FailAfterSevenSecondsAsEtcds() => Task.Run(async () =>
    {
        await using var store = new ClockedStore(new());
        var api = store.Client;
        await api.CallAsync(EtcdMethods.MemberAdd, new MemberAddRequest { PeerURLs = { "http://127.0.0.1:1" } });
        var taken = api.PutAsync("a", "");
        store.Pass(3);
        var put = api.PutAsync("a", "");
        var range = api.GetAsync("a");

        store.Pass(6.9);
        put.IsCompleted.ShouldBeFalse();
        store.Pass(0.1);

        await put.ShouldBeRefusedAsync(RpcStatusCode.DeadlineExceeded, "context deadline exceeded");
        await taken.ShouldBeRefusedAsync(RpcStatusCode.Unavailable, "etcdserver: request timed out");
        await range.ShouldBeRefusedAsync(RpcStatusCode.Unavailable, "etcdserver: request timed out");
    });

    [Fact]
    public async Task LeaderStops_WatchesThatNeedALeader_SurviveOrResume()
    {
        await using var cluster = await ServedCluster.StartAsync();
        var leader = await cluster.LeaderAsync();
        var survivor = cluster.Members.First(member => member != leader).Channel;
        var strict = new TokenChannel(survivor, "true", "hasleader");
        await survivor.UnaryAsync(EtcdMethods.Range, NewRange("a"));
        await using var open = await WatchClient.OpenAsync(strict);
        await open.CreateAsync(new WatchCreateRequest { Key = Bytes("a") });

        await cluster.StopAsync(leader);
        await using var resumed = await WatchClient.OpenAsync(strict);
        await resumed.CreateAsync(new WatchCreateRequest { Key = Bytes("a") });
        await survivor.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = Bytes("a"), Value = Bytes("after") });

        (await open.EventsAsync(1))[0].Kv.Value.ShouldBe(Bytes("after"));
        (await resumed.EventsAsync(1))[0].Kv.Value.ShouldBe(Bytes("after"));
    }

    [Fact]
    public async Task WithoutQuorum_CallsAndStreamsThatNeedALeader_Fail()
    {
        await using var cluster = await ServedCluster.StartAsync();
        var survivor = cluster.Members[0];
        await using var watch = survivor.Channel.Open(EtcdMethods.Watch, needsLeader);
        await watch.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes("a") } });
        (await watch.ReadAsync())!.Created.ShouldBeTrue();
        await using var patient = await WatchClient.OpenAsync(survivor.Channel);
        await patient.CreateAsync(new WatchCreateRequest { Key = Bytes("a") });

        foreach (var other in cluster.Members.Skip(1).ToList())
            await cluster.StopAsync(other);

        await watch.ReadAsync().AsTask().ShouldBeRefusedAsync(RpcStatusCode.Unavailable, NoLeader);
        await survivor.Channel.UnaryAsync(EtcdMethods.Range, NewRange("a"), needsLeader).AsTask()
            .ShouldBeRefusedAsync(RpcStatusCode.Unavailable, NoLeader);
        await using var late = survivor.Channel.Open(EtcdMethods.Watch, needsLeader);
        await late.ReadAsync().AsTask().ShouldBeRefusedAsync(RpcStatusCode.Unavailable, NoLeader);
        var serializable = new RangeRequest { Key = Bytes("a"), Serializable = true };
        (await survivor.Channel.UnaryAsync(EtcdMethods.Range, serializable)).Count.ShouldBe(0);
        await patient.CreateAsync(new WatchCreateRequest { Key = Bytes("b") });
    }
}
