using System.Net;
using Divvy.Client.Etcd;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Safety;
using Divvy.TestKit;
using Divvy.TestKit.Etcd;
using Divvy.WebConsole.Metrics;
using Divvy.WebConsole.Tests.Clusters;

namespace Divvy.WebConsole.Tests;

/// <summary>The console and its routes of the admin API, without a browser.</summary>
public sealed class ConsoleSiteTests
{
    private static readonly string[] ofNamespace = ["map", "moves", "instances", "instance", "entities", "storage", "hot", "plan", "settings"];
    private static readonly string[] files = ["map.json", "shards.csv", "instances.csv", "moves.csv", "hot-keys.csv"];

    [Fact]
    public async Task PagesAndFiles_OfAnotherNamespace_AreRefused()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.SendAsync("namespaces", new { name = "secret", layout = "listed" });
        await cluster.SendAsync("namespaces", new { name = "carts" });
        using var team = cluster.ClientOf(TestCluster.OfCarts);

        foreach (var page in ofNamespace)
        {
            (await cluster.ReadAsync($"{page}?ns=secret", TestCluster.OfCarts)).ShouldContain("needs the role monitor:secret");
            (await cluster.ReadAsync($"{page}?ns=carts", TestCluster.OfCarts)).ShouldNotContain("needs the role");
        }
        foreach (var file in files)
        {
            (await team.GetAsync($"{cluster.Console}data/{file}?ns=secret")).StatusCode.ShouldBe(HttpStatusCode.Forbidden);
            (await team.GetAsync($"{cluster.Console}data/{file}?ns=carts")).StatusCode.ShouldBe(HttpStatusCode.OK);
        }
        foreach (var path in new[] { "", "streams?ns=secret", "audit", "data/audit.csv", "../api/v1/safety" })
            (await cluster.ReadAsync(path, TestCluster.OfCarts)).ShouldNotContain("secret");
        (await cluster.ReadAsync("store", TestCluster.OfCarts)).ShouldContain("needs the role monitor,");
        (await cluster.ReadAsync("values?ns=carts", TestCluster.Viewer)).ShouldContain("needs the role operate:carts");
        (await cluster.ReadAsync("audit", TestCluster.Viewer)).ShouldContain("needs the role operate");
    }

    [Fact]
    public async Task Login_WithAnyNext_StaysInTheConsole()
    {
        await using var cluster = await TestCluster.StartAsync();
        using var nobody = cluster.ClientOf(null);
        using var form = new FormUrlEncodedContent([new("token", TestCluster.Viewer)]);
        string[] elsewhere = ["//example.invalid/", "/\\example.invalid", "/console/..//example.invalid", "/console/?\r\nX: y", "/metrics", ""];
        foreach (var next in elsewhere.Append("/console/map?ns=a%20b"))
        {
            using var answer = await nobody.PostAsync($"{cluster.Console}login?next={Uri.EscapeDataString(next)}", form);
            answer.Headers.Location!.OriginalString.ShouldBe(elsewhere.Contains(next) ? "/console/" : next);
        }
        (await nobody.PostAsync($"{cluster.Console}login", null)).StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        (await nobody.GetAsync("/")).Headers.Location!.OriginalString.ShouldBe("/console/");

        using var page = await cluster.Api.GetAsync(cluster.Console);
        page.Headers.GetValues("Content-Security-Policy").ShouldHaveSingleItem().ShouldMatch("^(?!.*unsafe)default-src 'none'.*frame-ancestors 'none'");
        page.Headers.Contains("Set-Cookie").ShouldBeFalse();
    }

    [Fact]
    public async Task Overview_OfAPausedNamespace_WarnsUntilItIsResumed()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.SendAsync("namespaces", new { name = "game", shards = 3 });
        await cluster.AddInstanceAsync("game", "a");

        await cluster.SendAsync("namespaces/game/pause", new { writes = true });
        await cluster.SeeAsync("", "the writes, timers and messages of game are paused");

        await cluster.SendAsync("namespaces/game/pause", method: "DELETE");
        await Eventually.HoldsAsync(async () => (await cluster.ReadAsync("")).ShouldNotContain("are paused"));
    }

    [Fact]
    public async Task Reports_AtAnotherServer_AreStoredUnderTheViewersLease()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.AddServerAsync();
        await cluster.SendAsync("namespaces", new { name = "game", shards = 3 });
        await cluster.AddInstanceAsync("game", "far", server: 1);
        await using var store = new EtcdClient(new() { Endpoints = [cluster.AddressOf(0)], Http = { Credentials = new() { Token = TestCluster.Admin } } });

        await cluster.SeeAsync("instance?id=far", "PrepareAdd 3 0 ");

        var viewer = (await store.GetAsync(EtcdRange.Key("/shard-distributor/viewers/game/server-1"))).First!;
        (await store.GetAsync(EtcdRange.Prefix("/divvy-reports/"))).Items.Select(kv => (kv.Key, kv.Lease))
            .ShouldBe([("/divvy-reports/game/server-2", viewer.Lease)]);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Safety_MembersOfTheStoreStop_TurnsToNo()
    {
        await using var cluster = await TestCluster.StartAsync(members: 3);
        await SaysAsync("Safe to deploy");
        await cluster.SeeAsync("store", @"n1 (leader|follower) \d.* n2 (leader|follower) \d.* n3 (leader|follower) \d");
        foreach (var dashboard in Dashboard.All)
            (await cluster.ReadAsync($"store?tab={dashboard.Name}")).ShouldContain(dashboard.Panels[^1].Title);

        await cluster.StopServerAsync(2);
        await SaysAsync("Not safe to deploy: the store is without n3");
        await cluster.StopServerAsync(1);
        await cluster.SeeAsync("store", "The store does not respond.* n2 absent .* n3 absent");

        Task SaysAsync(string sentence) =>
            Eventually.HoldsAsync(async () => (await cluster.GetAsync<DeployVerdict>("safety")).Sentence.ShouldStartWith(sentence));
    }

    [EtcdFact]
    public async Task Store_OnARealEtcd_ShowsItsMetrics()
    {
        await using var etcd = await EtcdProcess.StartNewAsync();
        await using var cluster = await TestCluster.StartAsync(1, options => options.Etcd = new([new Uri(etcd.Endpoint)]));

        await cluster.SeeAsync("store", @" leader \d+ \d+ \d+ [\d.]+ kB .*Etcd has a leader\? 1");
    }

    [Fact]
    public async Task ApprovalAndCooling_StaleOrMalformed_AreRefused()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.SendAsync("namespaces", new { name = "game", shards = 2 });
        await cluster.SendAsync("namespaces/game", new { approval = true }, "PATCH");
        await cluster.AddInstanceAsync("game", "a");
        await cluster.SettleAsync("game", "a=2");
        await cluster.AddInstanceAsync("game", "b");
        var shown = new ApproveRequest((await cluster.GetAsync<ApprovalView>("namespaces/game/approval")).Waiting);
        await cluster.SendAsync("namespaces/game/approval", shown);
        await cluster.SettleAsync("game", "a=1 b=1");

        (await cluster.Api.PostAsJsonAsync("namespaces/game/approval", shown)).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (string Route, string Body)[] malformed =
        [
            ("approval", "{}"), ("approval", """{"moves":[null]}"""), ("approval", """{"moves":[{"shard":"0"}]}"""),
            ("cooling", "{}"), ("cooling", """{"cache":"warm"}"""), ("cooling", """{"key":"k"}"""),
        ];
        foreach (var (route, body) in malformed)
            (await cluster.Api.PostAsync($"namespaces/game/{route}", new StringContent(body, null, "application/json"))).StatusCode.ShouldBe(HttpStatusCode.BadRequest, body);
    }
}
