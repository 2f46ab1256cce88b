using System.Net;
using Divvy.Client.Http;
using Divvy.Client.Peers;
using Divvy.Core.Hosting;
using Divvy.Gateway.Admin;
using Divvy.Gateway.Tests.Cluster;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;

namespace Divvy.Gateway.Tests;

/// <summary>Standbys that answer reads of hot keys, in an affinity namespace.</summary>
[Trait("Category", "Slow")]
public sealed class ReadReplicaTests
{
    private const int Patience = 200_000;

    [Fact]
    public async Task Reads_OfAHotKey_AreSpreadAndWritesAreNot()
    {
        await using var cluster = await ValueCluster.StartAsync(
            instances: 3, options => options.Cache = CacheMode.Off, readReplicas: 2);
        await cluster.UntilAsync(table => table.Entries.All(entry => entry.Replicas.Length == 2), "two replicas a shard");
        var answers = new Dictionary<(string Instance, string Role), int>();
        for (var i = 0; i < Patience && (answers.Count < 3 || answers.Values.Min() < 20); i++)
        {
            using var answer = await cluster.Http.GetAsync("/role/celebrity");
            answer.StatusCode.ShouldBe(HttpStatusCode.OK);
            var by = (answer.Headers.GetValues(ShardHeaders.Instance).Single(), await answer.Content.ReadAsStringAsync());
            answers[by] = answers.GetValueOrDefault(by) + 1;
            if (i % 10 == 0)
                (await (await cluster.Http.PutAsync("/role/celebrity", null)).Content.ReadAsStringAsync()).ShouldBe("owner");
        }
        answers.Keys.Select(by => by.Instance).Distinct().Count().ShouldBe(3);
        answers.Keys.Single(by => by.Role == "owner").Instance.ShouldBe(cluster.OwnerOf("celebrity"));
        var hot = GatewayViews.Of(cluster.Gateway).HotKeys.ShouldHaveSingleItem();
        hot.Mitigation.ShouldBe("replicas");
        hot.MeasuredLoad.ShouldBeLessThan(hot.PerSecond);
    }

    [Theory]
    [InlineData(1, HttpStatusCode.OK)]
    [InlineData(0, HttpStatusCode.MisdirectedRequest)]
    public async Task Request_ForAReplica_IsRefusedInAnExclusiveNamespace(int readReplicas, HttpStatusCode expected)
    {
        await using var cluster = await ValueCluster.StartAsync(readReplicas: readReplicas, standbys: 1);
        var shard = cluster.Table.Find("k")!.Shard;
        var other = cluster.Instances[0];
        using var straight = new HttpClient();
        // The first balancing can still exchange the owner and the standby.
        await Eventually.HoldsAsync(async () =>
        {
            other = cluster.Instances.FirstOrDefault(app => app.GetHost().Shards.Any(
                held => held.Shard == shard && held is { Role: ShardRole.Standby, Held: HeldState.Prepared })).ShouldNotBeNull();
            (await SendAsync(HttpMethod.Get)).ShouldBe(expected);
        });
        (await SendAsync(HttpMethod.Put)).ShouldBe(HttpStatusCode.BadRequest);
        (await SendAsync(HttpMethod.Get, isPeer: false)).ShouldBe(HttpStatusCode.MisdirectedRequest);

        async Task<HttpStatusCode> SendAsync(HttpMethod method, bool isPeer = true)
        {
            using var request = new HttpRequestMessage(method, $"{other.Urls.Single()}/role/k");
            request.Headers.Add(ShardHeaders.Shard, shard.Value);
            request.Headers.Add(ShardHeaders.Replica, "1");
            if (isPeer)
                request.Headers.Add(PeerCredential.Header, other.GetHost().Verifier.Credential.ProofFor(PeerPurpose.Route));
            using var answer = await straight.SendAsync(request);
            return answer.StatusCode;
        }
    }
}
