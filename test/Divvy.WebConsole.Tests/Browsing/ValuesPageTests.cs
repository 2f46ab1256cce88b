using Divvy.Access.Audit;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Coordination.Admin;
using Divvy.Entities;
using Divvy.TestKit;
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
    public async Task ParkedMessages_AreShownAsTextRetriedAndDropped()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.SendAsync("namespaces", new { name = "game", shards = 4 });
        var instance = await cluster.RunAsync(services => services.AddShardStore("game").AddEntity<Gate>()
            .AddEntityClient("game", options => options.MaxAttempts = 1)
            .Configure<ShardHostOptions>(options =>
                (options.InstanceId, options.Servers, options.Credentials.Token) = ("a", [cluster.AddressOf(0)], TestCluster.Admin)));
        await cluster.SettleAsync("game", "a=4");
        await using var tab = await chromium.OpenAsync(cluster);
        var gate = instance.Services.GetRequiredService<EntityClient>().Get<Gate>("east");

        foreach (var (verb, guests) in new[] { ("Drop", ""), ("Retry", "<b>ann") })
        {
            await gate.KnockAsync("<b>ann");
            await Eventually.HoldsAsync(async () => (await NamesAsync()).ShouldContain("/parked/"));
            await gate.OpenAsync();
            await tab.GoAsync("values", "^Values");
            await tab.Button("Refresh").ClickAsync();
            await tab.SeeAsync(@"Gate/east parked \w+ from Gate/east Enter\(.*ann.*It is closed to <b>ann");
            await tab.CheckAccessibilityAsync();
            await tab.DoAsync(verb, "The message");
            await Eventually.HoldsAsync(async () => (await NamesAsync()).ShouldNotContain("/parked/"));
            if (verb == "Drop")
                await tab.SeeAsync("^Values (?!.*parked).*east Gate");
            (await gate.GuestsAsync()).ShouldBe(guests);
        }

        async Task<string> NamesAsync() =>
            string.Join(' ', (await cluster.GetAsync<ValuePage>("namespaces/game/values")).Values.Select(one => one.Name));
    }
}

public sealed class Gate : Entity<List<string>>
{
    public void Knock(string guest)
    {
        State.Clear();
        Send<Gate>(Key).Enter(guest);
    }

    public void Open() => State.Add("");

    public void Enter(string guest) => State.Add(State.Count > 0 ? guest : throw new InvalidOperationException($"It is closed to {guest}."));

    [ReadOnly]
    public string Guests() => string.Concat(State);
}
