using System.Net;
using System.Text;
using System.Text.Json;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Tests.Fixtures;
using Divvy.Core.Keys;
using Divvy.TestKit.Clusters;

namespace Divvy.Coordination.Tests.Admin;

/// <summary>Shards that are split and merged by hand.</summary>
public sealed class RangeAdminTests(StoreFixture stores) : IClassFixture<StoreFixture>
{
    private const string Shards = $"/api/v1/namespaces/{TestCluster.Space}/shards";

    [Fact]
    public async Task SplitAndMerge_OfAServedShard_LeaveItsOwnerAndItsKeys()
    {
        await using var cluster = await StartAsync();
        using var http = await cluster.First.ServeAsync();

        var halves = await PostAsync(http, "2/split", """{"at":"A000000000000000"}""");

        halves.Select(half => half.Range).ShouldBe(
            ["8000000000000000-a000000000000000", "a000000000000000-c000000000000000"]);
        halves.ShouldAllBe(half => half.Owner == "a" && half.Parents.Single() == "2");
        await cluster.SettledAsync(5);
        var whole = (await PostAsync(http, $"{halves[0].Id}/merge", "{}")).ShouldHaveSingleItem();
        whole.Range.ShouldBe("8000000000000000-c000000000000000");
        whole.Generation.ShouldBeGreaterThan(halves.Max(half => half.Generation));
        var space = await cluster.SettledAsync(4);
        HashRange.Full.IsPartitionedBy([.. space.Shards.Values.Select(shard => shard.Record.Range)]).ShouldBeTrue();
        space.Events.Values.SelectMany(entry => entry.Batch.Events)
            .ShouldContain(entry => entry.Shard == "2" && entry.Reason.Contains("split by an operator"));
    }

    [Theory]
    [InlineData("9/split", "{}", 404, "'9'")]
    [InlineData("0/split", """{"at":"middle"}""", 400, "'middle' is not a hash")]
    [InlineData("0/split", """{"at":"4000000000000000"}""", 400, "0000000000000000-4000000000000000")]
    [InlineData("3/merge", "{}", 400, "highest keys")]
    [InlineData("0/merge", """{"with":"2"}""", 400, "not neighbours")]
    public async Task Request_ThatCannotBeDone_SaysWhy(string path, string body, int status, string mentions)
    {
        await using var cluster = await StartAsync();
        using var http = await cluster.First.ServeAsync();

        using var answer = await http.PostAsync($"{Shards}/{path}", Json(body));

        ((int)answer.StatusCode).ShouldBe(status);
        var problem = JsonDocument.Parse(await answer.Content.ReadAsStringAsync()).RootElement;
        problem.GetProperty("detail").GetString().ShouldNotBeNull().ShouldContain(mentions);
    }

    [Fact]
    public async Task Split_WhereShardsAreFixedOrTheSdkIsOld_IsRefused()
    {
        await using var plain = await TestCluster.StartAsync(
            stores, StoreKind.Embedded, new NamespaceConfig { Shards = 4 });
        await plain.JoinAsync("a");
        await plain.SettledAsync(4);
        using var first = await plain.First.ServeAsync();
        (await first.PostAsync($"{Shards}/0/split", Json("{}"))).StatusCode.ShouldBe(HttpStatusCode.Conflict);

        await using var old = await StartAsync(instance => instance.WaitsToServe = false);
        using var second = await old.First.ServeAsync();
        using var answer = await second.PostAsync($"{Shards}/0/split", Json("{}"));
        answer.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await answer.Content.ReadAsStringAsync()).ShouldContain("runs a version that cannot activate split shards");
    }

    private async Task<TestCluster> StartAsync(Action<ScriptedInstance>? prepare = null)
    {
        var config = new NamespaceConfig { Layout = NamespaceLayout.Ranges, Shards = 4 };
        var cluster = await TestCluster.StartAsync(stores, StoreKind.Embedded, config);
        await cluster.JoinAsync("a", prepare: prepare);
        await cluster.SettledAsync(4);
        await cluster.UntilAsync(space => space.Config!.LaidOut, "all first shards");
        return cluster;
    }

    private static async Task<IReadOnlyList<ShardView>> PostAsync(HttpClient http, string path, string body)
    {
        using var answer = await http.PostAsync($"{Shards}/{path}", Json(body));
        var text = await answer.Content.ReadAsStringAsync();
        answer.StatusCode.ShouldBe(HttpStatusCode.OK, text);
        return JsonSerializer.Deserialize(text, AdminJson.Default.IReadOnlyListShardView)!;
    }

    private static StringContent Json(string text) => new(text, Encoding.UTF8, "application/json");
}
