using System.Text.RegularExpressions;
using Divvy.Access.Audit;
using Divvy.Access.Roles;
using Divvy.Coordination.Admin;
using Divvy.Gateway;
using Divvy.WebConsole.Tests.Clusters;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace Divvy.WebConsole.Tests.Browsing;

[Collection(nameof(Chromium))]
[Trait("Category", "Slow")]
public sealed class VerbTests(Chromium chromium)
{
    [BrowserFact]
    public async Task EveryVerb_AfterItsConsequences_IsDoneAndAudited()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var tab = await chromium.OpenAsync(cluster);
        await tab.SeeAsync("There is none yet");
        await tab.DoAsync("Create namespace", @"game starts with 4 shards.*\(ranges\)", ("Name", "game"), ("Layout", "ranges"), ("Shards", "4"));
        await cluster.AddInstanceAsync("game", "a");
        await cluster.SettleAsync("game", "a=4");

        await ChangeSettingsAsync(cluster, tab);
        await ApproveAsync(cluster, tab);
        await MoveAsync(cluster, tab);
        await DrainAndReshapeAsync(cluster, tab);
        await SwitchGatewaysAsync(cluster, tab);
        await ListAndDeleteAsync(cluster, tab);

        var verbs = typeof(AdminRules).GetFields().Select(rule => ((AccessRule)rule.GetValue(null)!).Verb).OfType<string>();
        (await cluster.GetAsync<AuditEntry[]>("audit")).Where(entry => entry is { Outcome: "done", User: TestCluster.Admin })
            .Select(entry => entry.Verb).Distinct().ShouldBe(verbs, ignoreOrder: true);
    }

    private static async Task ChangeSettingsAsync(TestCluster cluster, Tab tab)
    {
        await tab.GoAsync("settings?ns=game", "Standbys 0");
        await tab.CheckAccessibilityAsync();
        await tab.Button("Change settings").ClickAsync();
        await tab.Dialog.GetByLabel("Standbys").FillAsync("7");
        await tab.SeeAsync("standbys is 7; it must be 0 to 2");
        await Assertions.Expect(tab.Button("Confirm")).ToBeDisabledAsync();
        await tab.CheckAccessibilityAsync();
        await tab.Button("Cancel").ClickAsync();
        await tab.DoAsync(
            "Change settings", @"Split at \(× mean load\) becomes 0", ("Prepare timeout", "600_000"), ("Merge when", "3600000"), ("Split at", "0"));
        (await cluster.GetAsync<NamespaceView>("namespaces/game")).PrepareTimeoutMs.ShouldBe(600_000);
    }

    private static async Task ApproveAsync(TestCluster cluster, Tab tab)
    {
        await tab.GoAsync("plan?ns=game", "without approval");
        await tab.DoAsync("Require approval", "only after an approval");
        await cluster.AddInstanceAsync("game", "b");
        // A new instance is given one shard at a time, so the second move has not begun while the first is loading.
        var loading = new TaskCompletionSource();
        cluster.Loading = loading.Task;
        await tab.DoAsync("Approve", "a → b: 2 shards");
        await tab.SeeAsync("Approved but not started: 1");
        await tab.DoAsync("Withdraw approval", "1 approved move will not begin");
        (await cluster.GetAsync<AuditEntry[]>("audit"))[0].Detail.ShouldContain("withdrawn");
        loading.SetResult();
        await cluster.SettleAsync("game", "a=3 b=1");
        await tab.SeeAsync("In progress: 0. Waiting for your approval: 1");
    }

    private static async Task MoveAsync(TestCluster cluster, Tab tab)
    {
        var shard = (await cluster.ShardsAsync("game")).Single(one => one.Owner == "b").Id;
        await tab.GoAsync($"map?ns=game&shard={shard}", "move a b approved: b joined");
        await tab.DoAsync("Move", "from b to a.*a: 3 → 4 shards", ("Target instance", "a"));
        await cluster.SettleAsync("game", "a=4");
        await tab.DoAsync("Pin", "from a to b", ("Target instance", "b"));
        await cluster.SettleAsync("game", "a=3 b=1");
        await tab.DoAsync("Unpin", "no longer kept at b");
        (await cluster.ShardsAsync("game")).ShouldAllBe(one => one.Pin == null);
    }

    private static async Task DrainAndReshapeAsync(TestCluster cluster, Tab tab)
    {
        await tab.GoAsync("instance?ns=game&id=a", "^Instance a");
        await tab.DoAsync("Cordon", "a keeps its 3 shards");
        await tab.SeeAsync("Status cordoned");
        await tab.DoAsync("Drain", "3 shards will move.*b: 1 → 4 shards");
        await cluster.SettleAsync("game", "b=4");
        await tab.DoAsync("Uncordon", "No shard moves");

        await tab.GoAsync("map?ns=game", "^Shard map");
        await Assertions.Expect(tab.Page.Locator("divvy-map canvas")).ToHaveAttributeAsync("style", new Regex("height"));
        await tab.Page.Locator("divvy-map canvas").ClickAsync(new() { Position = new() { X = 20, Y = 20 } });
        await tab.SeeAsync("Shard 0 Phase");
        await tab.DoAsync("Split", "0000000000000000-1000000000000000 and", ("At the hash", "1000000000000000"));
        await cluster.SettleAsync("game", "b=5");
        await tab.GoAsync("map?ns=game&shard=2", "Shard 2 Phase");
        await tab.DoAsync("Merge", "at b: 8000000000000000-0000000000000000", ("With its neighbour", "3"));
        await cluster.SettleAsync("game", "b=4");

        await tab.GoAsync("plan?ns=game", "Waiting for your approval");
        await tab.DoAsync("Stop requiring approval", "2 shards will move");
        await cluster.SettleAsync("game", "a=2 b=2");
    }

    private static async Task SwitchGatewaysAsync(TestCluster cluster, Tab tab)
    {
        var gateway = await cluster.AddGatewayAsync("game");
        using var over = new CancellationTokenSource();
        var load = Task.Run(() => BadNight.LoadAsync(gateway.Urls.First(), "viral", over.Token));
        await tab.GoAsync("hot?ns=game", @"Switch viral \S+ cache");
        await tab.DoAsync("Stop cooling", "Every request for it may then reach [ab]");
        await tab.SeeAsync(@"viral \S+ none");
        await tab.DoAsync("Cool", "take its reads off [ab] again");
        await tab.DoAsync("Switch caches", "every key", ("Mode", "on"));
        await tab.SeeAsync(@"viral \S+ cache.*Reached an owner \S+ on ");
        gateway.Services.GetRequiredService<ShardGateway>().Cache.Mode.ShouldBe(CacheMode.On);
        await over.CancelAsync();
        await load;
    }

    private static async Task ListAndDeleteAsync(TestCluster cluster, Tab tab)
    {
        await tab.GoAsync("", "^Overview");
        await tab.DoAsync("Create namespace", "listed", ("Name", "jobs"), ("Layout", "listed"));
        await cluster.AddInstanceAsync("jobs", "w");
        await tab.GoAsync("map?ns=jobs&shard=x", "There is no shard x");
        await tab.DoAsync("Add shards", "2 new shards", ("Names", "x, y"));
        await cluster.SettleAsync("jobs", "w=2");
        await tab.DoAsync("Finish", "cannot be undone");
        await cluster.SettleAsync("jobs", "w=1");
        await tab.Link("Settings").ClickAsync();
        await tab.DoAsync("Delete namespace", "1 shard at 1 instance will close", ("Its name", "jobs"));
        await tab.SeeAsync("There is no namespace 'jobs'");
    }
}
