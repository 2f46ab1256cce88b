using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Connections;
using Divvy.Client.Etcd;
using Divvy.Client.Hosting;
using Divvy.Client.Peers;
using Divvy.Client.Servers;
using Divvy.Client.Tests.Calls;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.Tests.Peers;

/// <summary>Who reaches the routes under <c>/_divvy</c>.</summary>
public sealed class PeerRouteTests
{
    private const string Calls = "/_divvy/calls/counters";

    private static readonly string[] Upgrade = ["Connection: Upgrade", "Upgrade: divvy-call"];

    [Fact]
    public async Task PublicCaller_IsRejectedOnEveryRoute_WhateverItShows()
    {
        await using var cluster = await new GuardedCluster().StartAsync();
        var own = cluster.Host(1).Verifier.Credential;
        var foreign = PeerCredential.Issue([1], "ann", isHost: true);
        string[] shown =
        [
            "X-User: admin", $"Divvy-Credential: {foreign.ProofFor(PeerPurpose.Connect)}",
            $"Divvy-Credential: {own.ProofFor(PeerPurpose.Route)}", $"Divvy-Credential: {own.ProofFor(PeerPurpose.Forward)}",
        ];
        foreach (var header in shown)
        {
            foreach (var path in new[] { Calls, "/_divvy/handover/counters/0", "/_divvy/warm-up", "/_divvy", "/%5fdivvy/x" })
                (await cluster.GetAsync(0, path, [header, .. Upgrade])).Status.ShouldBe(401, $"{path} {header}");
            (await cluster.GetAsync(0, "/_divvy/copies/counters", header, "Divvy-Copies: g 0 0")).Status.ShouldBe(503, header);
        }
        (await cluster.GetAsync(0, Calls, [$"Divvy-Credential: {own.ProofFor(PeerPurpose.Connect)}", .. Upgrade])).Status.ShouldBe(101);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task OlderRouter_WhileConnected_OpensTheRoutes_UnlessThatIsForbidden(bool accepts)
    {
        await using var cluster = await new GuardedCluster
        {
            Configure = builder => builder.Services.Configure<ShardHostOptions>(options =>
                options.AcceptOlderPeers = accepts || options.InstanceId == "b"),
        }.StartAsync();
        await using var channels = ServerChannels.Connect([cluster.Address]);
        var older = new ServerRotation(channels, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), new Random(1)).Current
            .ServerStreamAsync(ShardingMethods.WatchRouting, new WatchRoutingRequest { Namespace = "counters" });
        await using var updates = older.GetAsyncEnumerator();
        (await updates.MoveNextAsync()).ShouldBeTrue();
        updates.Current.Credential.ShouldBeNull();

        await Eventually.Until(
            () => cluster.Host(1).Verifier.AcceptsOlderPeers && cluster.Host(0).Verifier.AcceptsOlderPeers == accepts, "the news");
        (await cluster.GetAsync(0, Calls, Upgrade)).Status.ShouldBe(accepts ? 101 : 401);
        // What a gateway forwards for a public caller stays out.
        var forwarded = cluster.Host(1).Verifier.Credential.ProofFor(PeerPurpose.Forward);
        (await cluster.GetAsync(1, Calls, [$"Divvy-Credential: {forwarded}", .. Upgrade])).Status.ShouldBe(401);
    }

    [Fact]
    public async Task Rotations_UnderCalls_FailNone_AndEndTheOldCredential()
    {
        await using var cluster = await new GuardedCluster().StartAsync();
        var (key, old) = (cluster.Key, cluster.Host(1).Verifier.Credential);
        using var stolen = new CallConnectionPool("counters", new ShardCallOptions().ForConnections(), TimeProvider.System) { Credential = () => old };
        var line = await stolen.ConnectAsync(cluster.Instances[0].Urls.Single(), default);
        var rotating = Task.Run(async () =>
        {
            for (var round = 0; round < 3; round++)
                await RotateAsync(cluster);
        });

        do
            (await cluster.Caller(1).CallAsync<Work, string>(key, new Work(""))).ShouldBe("a");
        while (!rotating.IsCompleted);

        await rotating;
        (await cluster.Caller(1).CallAsync<Work, string>(key, new Work(""))).ShouldBe("a");
        (await cluster.GetAsync(0, Calls, [$"Divvy-Credential: {old.ProofFor(PeerPurpose.Connect)}", .. Upgrade])).Status.ShouldBe(401);
        var call = new RelayedCall { DueMs = long.MaxValue };
        await line.SendAsync(call, new() { Shard = "0"u8, Method = "Work"u8, LeftMs = 60_000 }, "{}"u8, default);
        call.Refusal!.Detail.ShouldContain("expired");
        line.IsOpen.ShouldBeFalse();
    }

    [Fact]
    public async Task CallsAndStateTransfer_PassNoFilterOrLimitOfTheApplication()
    {
        await using var cluster = await new GuardedCluster
        {
            Configure = builder =>
            {
                builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestBodySize = 2);
                builder.Services.AddAuthorization(options => options.FallbackPolicy = options.DefaultPolicy);
            },
        }.StartAsync();
        var key = cluster.Key;
        (await cluster.Caller(1).CallAsync<Work, string>(key, new Work(""))).ShouldBe("a");
        (await cluster.GetAsync(1, $"/count/{key}", "X-User: ann")).ShouldBe((200, "1"));

        await cluster.Instances[0].StopAsync();

        (await cluster.GetAsync(1, $"/count/{key}", "X-User: ann")).ShouldBe((200, "2"));
    }

    /// <summary>Does what a server does once an hour, and waits until both instances have heard of it.</summary>
    private static async Task RotateAsync(GuardedCluster cluster)
    {
        const string key = "/shard-distributor/peer-keys";
        var before = (cluster.Host(0).Verifier.Credential, cluster.Host(1).Verifier.Credential);
        var ring = JsonNode.Parse((await cluster.Store.GetAsync(EtcdRange.Key(key))).First!.Text)!;
        (ring["previous"], ring["current"]) = ($"{ring["current"]}", $"{ring["next"]}");
        ring["next"] = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        await cluster.Store.PutAsync(key, Encoding.UTF8.GetBytes(ring.ToJsonString()));
        await Eventually.Until(
            () => cluster.Host(0).Verifier.Credential != before.Item1 && cluster.Host(1).Verifier.Credential != before.Item2,
            "a new credential");
    }
}
