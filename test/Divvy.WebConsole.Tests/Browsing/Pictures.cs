using Divvy.Coordination.Admin;
using Divvy.WebConsole.Tests.Clusters;
using Microsoft.Playwright;

namespace Divvy.WebConsole.Tests.Browsing;

/// <summary>Takes the pictures of docs/operate/console.md.</summary>
internal static class Pictures
{
    private static readonly (string Name, string Path, string Shows, bool IsDark)[] screens =
    [
        ("overview", "?ns=game", "Not safe", false),
        ("map", "map?ns=game&key=alice", "lives in", false),
        ("moves", "moves?ns=game", "Timeline", true),
        ("instances", "instances?ns=game", "slowest", false),
        ("instance", "instance?ns=carts&id=carts-3", "PrepareAdd", true),
        ("hot-keys", "hot?ns=game", "Mitigation", false),
        ("streams", "streams?ns=billing", "lineage", false),
        ("store", "store?ns=game", "RPC Rate", true),
        ("plan", "plan?ns=game", "Differences", false),
        ("audit", "audit?ns=game", "Who did", false),
    ];

    public static async Task TakeAsync(Chromium chromium, BadNight night, string folder)
    {
        await FillChartsAsync(night.Cluster);
        await using var tab = await chromium.OpenAsync(night.Cluster);
        foreach (var (name, path, shows, isDark) in screens)
        {
            await tab.SetSchemeAsync(isDark ? ColorScheme.Dark : ColorScheme.Light);
            await tab.GoAsync(path, shows);
            await TakeAsync(name);
        }
        await tab.SetSchemeAsync(ColorScheme.Light);
        await tab.GoAsync("instance?ns=game&id=game-3", "Healthy");
        await tab.Button("Drain").ClickAsync();
        await tab.SeeAsync("What will happen");
        await TakeAsync("drain");

        async Task TakeAsync(string name)
        {
            await LookAsync(night.Cluster);
            var path = Path.Combine(folder, $"{name}.png");
            var picture = await tab.Page.ScreenshotAsync(new() { Path = path, Caret = ScreenshotCaret.Initial });
            picture.Length.ShouldBeGreaterThan(20_000, $"{name} is blank");
        }
    }

    /// <summary>Meanwhile some moves are approved, and the hot key is left uncooled for a while.</summary>
    private static async Task FillChartsAsync(TestCluster cluster)
    {
        for (var second = 1; second <= 45; second++)
        {
            await LookAsync(cluster);
            if (second is 1 or 16)
                await cluster.SendAsync("namespaces/game/cooling", new CoolingChange(Key: BadNight.HotKey, Cool: second > 1));
            if (second % 7 is 0 or 2)
            {
                var waiting = (await cluster.GetAsync<ApprovalView>("namespaces/game/approval")).Waiting;
                await cluster.SendAsync("namespaces/game/approval", new ApproveRequest([.. waiting.Shuffle().Take(1)]));
            }
        }
    }

    /// <summary>The charts of streams and of the store are of the time in which somebody looks: this is one second of it.</summary>
    private static Task LookAsync(TestCluster cluster) => Task.WhenAll(
        new[] { "hot?ns=game", "streams", "store" }.Select(path => cluster.Api.GetStringAsync(cluster.Console + path))
            .Append(Task.Delay(TimeSpan.FromSeconds(1))));
}
