using Divvy.Access.Audit;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Coordination.Admin;
using Divvy.WebConsole.Tests.Clusters;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.WebConsole.Tests.Browsing;

[Collection(nameof(Chromium))]
[Trait("Category", "Slow")]
public sealed class ValuesPageTests(Chromium chromium)
{
    [BrowserFact]
    public async Task Values_PagedAndByKey_AreTextAndAuditedOncePerRead()
    {
        const string Typed = "<img src=x>\u202egnp";
        await using var cluster = await TestCluster.StartAsync();
        await cluster.SendAsync("namespaces", new { name = "game", shards = 4 });
        await using var tab = await chromium.OpenAsync(cluster);
        await tab.GoAsync("values", "No instance of game is running");
        await cluster.RunAsync(services => services.AddShardStore("game").Configure<ShardHostOptions>(options =>
            (options.InstanceId, options.Servers, options.Credentials.Token) = ("a", [cluster.AddressOf(0)], TestCluster.Admin)));
        await cluster.SettleAsync("game", "a=4");
        await cluster.SendAsync("namespaces/game/values/import", new ValueBatch(
        [
            .. Enumerable.Range(0, 30).Select(number => new ValueView($"player-{number}", """{ "score": 7 }"""u8.ToArray())),
            new(Typed, "\"<img src=y>\u202e\""u8.ToArray(), Typed, 4_102_444_800_000),
            new(Typed, [0xff], "raw"),
        ]));

        await tab.Button("Refresh").ClickAsync();
        await tab.SeeAsync("""player-\d+ – 14 B – {"score":7}.* Next""");
        await tab.CheckAccessibilityAsync();
        await tab.Link("Next").ClickAsync();
        await tab.SeeAsync(@"player-\d+.*values set \S*$|player-\d+.*values set\S*$");
        await tab.Page.Locator("main input[name=key]").FillAsync(Typed);
        await tab.Page.Keyboard.PressAsync("Enter");
        await tab.SeeAsync("""this key.* (<img src=x>\\u202egnp ){2}16 B 2100-01-01 00:00:00.000 "<img src=y>\\u202e" .* raw 1 B – base64:/w==""");

        (await tab.Page.Locator("main img").CountAsync()).ShouldBe(0);
        (await cluster.GetAsync<AuditEntry[]>("audit")).Where(entry => entry.Verb == "values list").Select(entry => entry.Outcome)
            .ShouldBe(["done", "done", "done", "failed"]);
        cluster.WriteUsers((TestCluster.Admin, "view,host"));
        await tab.SeeAsync("^Values This needs the role operate:game");
    }

    [BrowserFact]
    public async Task Values_AmongMuchBookkeeping_FillTheirPages()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.SendAsync("namespaces", new { name = "game", shards = 1 });
        await cluster.RunAsync(services => services.AddShardStore("game").Configure<ShardHostOptions>(options =>
        {
            options.InstanceId = "a";
            options.Servers = [cluster.AddressOf(0)];
            options.Credentials.Token = TestCluster.Admin;
        }));
        await cluster.SettleAsync("game", "a=1");
        var values = from key in Enumerable.Range(0, 40)
                     from name in Enumerable.Range(0, 60).Select(number => $"~divvy/Cart/once/{number}").Append("Cart")
                     select new ValueView($"cart-{key}", "7"u8.ToArray(), name);
        foreach (var some in values.Chunk(ValueBatch.MaxValues))
            await cluster.SendAsync("namespaces/game/values/import", new ValueBatch(some));

        await using var tab = await chromium.OpenAsync(cluster, "values");

        await tab.SeeAsync(@"Value (cart-\d+ Cart 1 B – 7 ){25}Read.* Next");
        await tab.Link("Next").ClickAsync();
        await tab.SeeAsync(@"Value (cart-\d+ Cart 1 B – 7 ){15}Read(?!.* Next)");
    }
}
