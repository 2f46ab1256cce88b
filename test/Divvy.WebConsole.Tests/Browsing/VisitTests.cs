using Divvy.TestKit;
using Divvy.WebConsole.Tests.Clusters;
using Microsoft.Playwright;

namespace Divvy.WebConsole.Tests.Browsing;

/// <summary>What can happen to somebody with an open page.</summary>
[Collection(nameof(Chromium))]
[Trait("Category", "Slow")]
public sealed class VisitTests(Chromium chromium) : IAsyncLifetime
{
    private TestCluster cluster = null!;

    public async Task InitializeAsync()
    {
        cluster = await TestCluster.StartAsync();
        await cluster.SendAsync("namespaces", new { name = "game", shards = 4 });
        await cluster.AddInstanceAsync("game", "a");
        await cluster.AddInstanceAsync("game", "b");
        await cluster.SettleAsync("game", "a=2 b=2");
    }

    public async Task DisposeAsync() => await cluster.DisposeAsync();

    [BrowserFact]
    public async Task Keyboard_Alone_LeadsOverTheMapToADrainAndItsMoment()
    {
        await using var tab = await chromium.OpenAsync(cluster);
        var (keys, owner) = (tab.Page.Keyboard, (await cluster.ShardsAsync("game"))[1].Owner!);
        await Assertions.Expect(tab.Page.Locator("h1")).ToBeFocusedAsync();
        await PressAsync(tab, tab.Link("game"), "Enter");
        await tab.Page.GetByText("4 shards. Choose one").WaitForAsync();
        await PressAsync(tab, tab.Page.GetByRole(AriaRole.Application), "ArrowRight");
        await keys.PressAsync("ArrowRight");
        await keys.PressAsync("Enter");
        await tab.SeeAsync($"Shard 1 Phase stable Owner {owner}");
        // The second of four cells of about 56 pixels has its owner's colour.
        await Eventually.HoldsAsync(async () => (await tab.Page.Locator("divvy-map canvas")
            .EvaluateAsync<string>("canvas => canvas.getContext('2d').getImageData(80, 25, 1, 1).data.join()"))
            .ShouldBe(owner == "a" ? "79,143,221,255" : "240,160,75,255"));
        await PressAsync(tab, tab.Link(owner), "Enter");

        await PressAsync(tab, tab.Button("Drain"), "Space");
        await tab.SeeAsync("What will happen");
        await keys.PressAsync("Escape");
        await tab.Page.Locator("dialog").WaitForAsync(new() { State = WaitForSelectorState.Detached });
        await Assertions.Expect(tab.Button("Drain")).ToBeFocusedAsync();
        await keys.PressAsync("Enter");
        await PressAsync(tab, tab.Button("Confirm"), "Enter");
        await tab.SeeAsync($" move . . drain of {owner}.* move . . drain of {owner}");

        var moment = tab.Page.Locator("a[href*='at=']").Nth(1);
        var time = await moment.InnerTextAsync();
        await PressAsync(tab, moment, "Enter");
        await tab.SeeAsync("^Moves");
        await tab.Page.ReloadAsync();
        await tab.SeeAsync($"As of {time} UTC");
        (await tab.TextAsync()).Split("drain of").Length.ShouldBe(2);
    }

    [BrowserFact]
    public async Task Server_DiesUnderAnOpenDialog_PageSaysSoAndComesBack()
    {
        await using var tunnel = new TcpTunnel(cluster.Port);
        await using var tab = await chromium.OpenAsync(cluster, "instance?ns=game&id=a", root: $"{tunnel.Endpoint}/console/");
        await tab.Button("Drain").ClickAsync();
        await tab.SeeAsync("What will happen");

        // Cut first: the browser hears no goodbye.
        tunnel.Break();
        await cluster.StopServerAsync(0);
        await tab.Page.GetByText("The server does not respond.").WaitForAsync();
        (await tab.Dialog.CountAsync()).ShouldBe(0);
        await cluster.StartServerAsync(0);
        tunnel.Restore();

        await tab.LogInAsync(TestCluster.Admin);
        await tab.SeeAsync("^Instance a .*Status active");
    }

    [BrowserFact]
    public async Task Roles_TakenAwayOrLoggedOut_EndWhatOpenPagesShowAndDo()
    {
        await using var tab = await chromium.OpenAsync(cluster, "instance?ns=game&id=a", user: null);
        await tab.Page.GetByLabel("Token").FillAsync("wrong");
        await tab.Button("Log in").ClickAsync();
        await tab.Page.GetByText("The token does not belong to a known user").WaitForAsync();
        await tab.CheckAccessibilityAsync();
        await tab.LogInAsync(TestCluster.Admin);
        await tab.Button("Drain").ClickAsync();
        await tab.SeeAsync("What will happen");

        cluster.WriteUsers((TestCluster.Admin, "host"));
        await tab.SeeAsync("Show on the map Healthy");
        await tab.Button("Confirm").ClickAsync();
        await tab.SeeAsync("Not done: this needs the role operate:game");
        cluster.WriteUsers((TestCluster.Admin, "admin:carts"));
        await tab.SeeAsync("^Instance a This needs the role monitor:game");

        var other = await tab.Page.Context.NewPageAsync();
        await other.GotoAsync(tab.Root);
        await other.Locator("[data-live]").GetByText("Log out").ClickAsync();
        await tab.Page.GetByText("Log in to Divvy").WaitForAsync();
    }

    [BrowserFact]
    public async Task UsersText_InKeysZonesErrorsAndAddresses_StaysText()
    {
        const string Typed = "=1+1<img src=x>\"\u202egnp\u001b[2J\n";
        const string Shown = @"=1\+1<img src=x>""\\u202egnp\\u001b\[2J\\u000a";
        await cluster.AddInstanceAsync("game", "c", zone: Typed, error: Typed);
        await cluster.SendAsync("namespaces/game/cooling", new { key = Typed, cool = false });
        var escaped = Uri.EscapeDataString(Typed);
        await using var tab = await chromium.OpenAsync(cluster);
        (string Path, string Before)[] places =
        [
            ("", "^Overview"), ("instances", "^Instances"), ("instance?id=c", "Last error"), ("map?by=zone", "no zone"),
            ("moves", "^Moves"), ($"map?key={escaped}", "The key"), ($"instance?id={escaped}", "^Instance(?= =)"),
            ($"plan?ns={escaped}", "no namespace"), ($"moves?at={escaped}", "Filter '"), ("hot", "never cooled"),
        ];
        foreach (var (path, before) in places)
            await CheckAsync(path, before);
        await tab.DoAsync("Cool", "again");
        await CheckAsync("audit", "cooling done(?= =)");

        var download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Link("Export CSV").ClickAsync());
        const string Field = ",\"'=1+1<img src=x>\"\"\\u202egnp\\u001b[2J\\u000a";
        (await File.ReadAllTextAsync(await download.PathAsync())).ShouldContain(Field);
        (await cluster.Api.GetStringAsync(cluster.Console + "data/instances.csv?ns=game")).ShouldContain(Field);

        async Task CheckAsync(string path, string before)
        {
            await tab.GoAsync(path, $"{before}.*{Shown}");
            (await tab.TextAsync()).ShouldNotMatch("[\u202e\u001b]");
            (await tab.Page.Locator("main img").CountAsync()).ShouldBe(0);
        }
    }

    /// <summary>Goes to something with the tab key, and presses another there.</summary>
    private static async Task PressAsync(Tab tab, ILocator target, string key)
    {
        await Eventually.HoldsAsync(async () =>
        {
            await target.WaitForAsync();
            await tab.Page.Keyboard.PressAsync("Tab");
            (await target.EvaluateAsync<bool>("target => target.matches(':focus-visible')")).ShouldBeTrue($"{target} has no focus");
        });
        var page = new Uri(tab.Page.Url).AbsolutePath;
        var leadsTo = await target.GetAttributeAsync("href");
        await tab.Page.Keyboard.PressAsync(key);
        // A new screen takes the focus.
        if (leadsTo is not null && !leadsTo.StartsWith(page + "?"))
            await Assertions.Expect(tab.Page.Locator("h1")).ToBeFocusedAsync();
    }
}
