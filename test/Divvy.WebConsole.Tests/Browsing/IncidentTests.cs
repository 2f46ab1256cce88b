using Divvy.Core.Keys;
using Divvy.TestKit;
using Divvy.WebConsole.Tests.Clusters;

namespace Divvy.WebConsole.Tests.Browsing;

[Collection(nameof(Chromium))]
[Trait("Category", "Slow")]
public sealed class IncidentTests(Chromium chromium)
{
    [BrowserFact]
    public async Task Console_OpenedAfterAnInstanceCrashedAndItsServerStopped_ShowsWhatHappenedAtTheRestartedServer()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await cluster.SendAsync("namespaces", new { name = "game", shards = 4 });
        await cluster.SendAsync("namespaces/game/links", new { logs = "https://logs.example/?pod={instance}&from={from_ms}" }, "PATCH");
        await cluster.AddInstanceAsync("game", "stays");
        var doomed = await cluster.AddInstanceAsync("game", "doomed", "zone-b", server: 2);
        await cluster.SettleAsync("game", "doomed=2 stays=2");
        var shards = await cluster.ShardsAsync("game");
        var key = Enumerable.Range(0, 99).Select(number => $"k{number}").First(one => shards[HashRange.IndexOf(KeyHash.Of(one), 4)].Owner == "doomed");
        using var http = new HttpClient();
        var rounds = 0;
        var counts = "";
        // The overview shows the last ten seconds. A machine that stalls for longer gets another round.
        await Eventually.HoldsAsync(async () =>
        {
            for (var request = 0; request < 40; request++)
                (await http.GetAsync($"{doomed.Urls.First()}/?key={key}&fail={request < 7}")).Dispose();
            rounds++;
            counts = $"Requests {40 * rounds} .*Errors {7 * rounds} ";
            await cluster.SeeAsync("history", counts);
            (await cluster.ReadAsync("")).ShouldMatch(@"but 17\.5% of the requests to shard \d at doomed in game fail");
        });

        await cluster.EndInstanceAsync(doomed, isKilled: true);
        await cluster.ExpireSessionAsync("game", "doomed");
        await cluster.StopServerAsync(2);
        await cluster.SettleAsync("game", "stays=4");
        await cluster.StartServerAsync(2);
        cluster.Watched = 2;

        await using var tab = await chromium.OpenAsync(cluster);
        await tab.SeeAsync(@"\b1 lost .*Incidents.* instance doomed game 2 [\d.]+ s ");
        await tab.CheckAccessibilityAsync();
        await tab.Link("doomed").ClickAsync();
        await tab.SeeAsync(@"doomed was lost.*Shards lost 2.*zone-b.*Where its shards went.* stays [\d.]+ s \d .* stays [\d.]+ s");
        await tab.CheckAccessibilityAsync();
        (await tab.Link("Logs").GetAttributeAsync("href")).ShouldNotBeNull().ShouldMatch(@"^https://logs.example/\?pod=doomed&from=\d{13}$");
        await tab.Page.GetByLabel("Check a key").FillAsync(key);
        await tab.Page.Keyboard.PressAsync("Enter");
        await tab.SeeAsync($@"The key {key} is in shard \d, which was unavailable for");
        await tab.GoAsync("history?span=1h", $"{counts}.*(?=.*Server server-3 restarted)(?=.*Instance doomed was lost)(?=.* shards changed owner)");
        await tab.CheckAccessibilityAsync();
        await tab.Page.Locator("divvy-chart").First.ClickAsync();
        await tab.SeeAsync("Back to now");
        await tab.GoAsync("instances", @"Gone in the last day.* doomed lost .* zone-b 2 .* stays \(2\)");
        await tab.GoAsync("gone?session=<b>", "knows of no such instance");
    }

    [BrowserFact]
    public async Task Buttons_ThatWouldDoNothing_AreNotOffered()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.SendAsync("namespaces", new { name = "game", shards = 2 });
        await cluster.AddInstanceAsync("game", "only");
        await cluster.SettleAsync("game", "only=2");
        await using var tab = await chromium.OpenAsync(cluster);
        await tab.GoAsync("map?shard=0", "Shard 0 .* Pin");
        (await tab.Button("Move").CountAsync()).ShouldBe(0);
        await tab.GoAsync("hot", "none reports here");
        (await tab.Button("Switch caches").CountAsync()).ShouldBe(0);

        await cluster.SendAsync("namespaces/game/cooling", new { cache = "off" });
        using var over = new CancellationTokenSource();
        var load = BadNight.LoadAsync((await cluster.AddGatewayAsync("game")).Urls.First(), "hot", over.Token);
        await tab.SeeAsync(@"Switch caches.* hot [\d.,]+ none ");
        (await tab.Button("Stop cooling").CountAsync()).ShouldBe(0);
        await over.CancelAsync();
        await load;

        await cluster.SendAsync("namespaces/game/instances/only/drain");
        await tab.GoAsync("instance?id=only", "Uncordon.* draining");
        (await tab.Button("Drain").CountAsync()).ShouldBe(0);
        await tab.GoAsync("settings", "Links to your tools");
        await tab.DoAsync("Set links", "link to these", ("Traces", "https://traces.example/{shard}"));
        await tab.GoAsync("map?shard=1", "Traces");
        (await tab.Link("Traces").GetAttributeAsync("href")).ShouldBe("https://traces.example/1");
    }
}
