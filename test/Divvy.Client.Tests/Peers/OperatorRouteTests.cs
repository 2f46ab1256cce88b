using System.Net;
using Divvy.Client.Peers;
using Divvy.Client.Servers;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Google.Protobuf;

namespace Divvy.Client.Tests.Peers;

/// <summary>Who reaches an owner's values, and with which requests.</summary>
public sealed class OperatorRouteTests
{
    [Fact]
    public async Task Values_EvenWhileOlderPeersAreAccepted_NeedTheCredentialOfAHost()
    {
        await using var cluster = await StartAsync();
        await using var channels = ServerChannels.Connect([cluster.Address]);
        await using var older = channels[0]
            .ServerStreamAsync(ShardingMethods.WatchRouting, new WatchRoutingRequest { Namespace = "counters" }).GetAsyncEnumerator();
        await older.MoveNextAsync();
        await Eventually.Until(() => cluster.Host(0).Verifier.AcceptsOlderPeers, "an older peer");
        var own = cluster.Host(1).Verifier.Credential;
        var key = cluster.Host(0).Verifier.Verify(own.ProofFor(PeerPurpose.Connect))!.Key;
        var router = PeerCredential.Issue(key.Bytes.Span, "ann", isHost: false);
        var scan = ScanOf(cluster).ToByteArray();

        foreach (var proof in new[] { "", router.ProofFor(PeerPurpose.Connect), own.ProofFor(PeerPurpose.Forward) })
            (await PostAsync(cluster, scan, proof)).StatusCode.ShouldBe(HttpStatusCode.Unauthorized, proof);
        (await PostAsync(cluster, scan)).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Request_MalformedOrForAnotherRange_IsNotRun()
    {
        await using var cluster = await StartAsync();
        var (wider, unknown) = (ScanOf(cluster), ScanOf(cluster));
        wider.RangeEnd++;
        unknown.ClearOperation();

        (await OutcomeAsync(ScanOf(cluster))).ShouldBe(OperatorOutcome.Done);
        (await OutcomeAsync(wider)).ShouldBe(OperatorOutcome.Retry);
        (await OutcomeAsync(unknown)).ShouldBe(OperatorOutcome.Rejected);
        (await PostAsync(cluster, [0xff])).StatusCode.ShouldBe(HttpStatusCode.BadRequest);

        async Task<OperatorOutcome> OutcomeAsync(OperatorRequest request) =>
            OperatorResponse.Parser.ParseFrom(await (await PostAsync(cluster, request.ToByteArray())).Content.ReadAsByteArrayAsync()).Outcome;
    }

    private static Task<GuardedCluster> StartAsync() =>
        new GuardedCluster { Configure = builder => builder.Services.AddShardStore("counters") }.StartAsync();

    private static OperatorRequest ScanOf(GuardedCluster cluster)
    {
        var index = HashRange.IndexOf(KeyHash.Of(cluster.Key), GuardedCluster.Shards);
        var range = HashRange.Equal(index, GuardedCluster.Shards);
        return new OperatorRequest
        {
            Shard = $"{index}",
            RangeStart = range.Start,
            RangeEnd = range.End,
            Scan = new() { From = OperatorProtocol.CursorAt(range.Start), Limit = 1 },
        };
    }

    private static Task<HttpResponseMessage> PostAsync(GuardedCluster cluster, byte[] body, string? proof = null)
    {
        var client = cluster.Client(0);
        if ((proof ?? cluster.Host(1).Verifier.Credential.ProofFor(PeerPurpose.Connect)) is not "" and var shown)
            client.DefaultRequestHeaders.Add(PeerCredential.Header, shown);
        return client.PostAsync("/_divvy/values/counters", new ByteArrayContent(body));
    }
}
