using Divvy.Core.Keys;
using Divvy.WebConsole.Tests.Clusters;
using Microsoft.Playwright;

namespace Divvy.WebConsole.Tests.Browsing;

[Collection(nameof(Chromium))]
[Trait("Category", "Slow")]
public sealed class OnCallTests(Chromium chromium)
{
    private const string Number = "[0-9.,]+";

    [BrowserFact]
    public async Task TenQuestions_OfABadNight_AreAnsweredAccessiblyWithinTwoClicks()
    {
        await using var night = await BadNight.StartAsync(1, 16);
        var alice = (await night.Cluster.ShardsAsync("game"))[HashRange.IndexOf(KeyHash.Of("alice"), 48)];
        (string Question, string[] Clicks, string Answer)[] questions =
        [
            ("Is it safe to deploy?", [], "Not safe to deploy: the handlers of carts-3 in carts fail"),
            ("Which instance is sick, and why?", ["the handlers of carts-3"], "in a row, the last: .*no space left.* PrepareAdd [1-9][0-9]* [1-9][0-9]* "),
            ("Why is it slow?", ["game", "Instances"], $"game-3 well active eu-west-1c 16 {Number} ([1-9][0-9][0-9] ms|{Number} s)"),
            ("Where does alice live?", ["game", "?alice"], $"alice lives in shard {alice.Id} at {alice.Owner}"),
            ("Why did that shard move?", ["game", "Moves"], $" {night.Pinned} move game-1 game-2 pinned to game-2"),
            ("Is a key hot, and does the remedy work?", ["game", "Hot keys"], $"{BadNight.HotKey} {Number} cache 1 {Number} "),
            ("What will move next?", ["game", "Plan"], @"game-4 active 0 \d+ \+\d+.* game-4 needs approval"),
            ("Is a stream behind?", ["Streams"], $"worker-2 well 2 {Number} (s|min) [1-9].* SHARD_END – shardId-000000000003 shardId-000000000004"),
            ("Is the store well?", ["Store"], $"n1 leader {Number} {Number} {Number} {Number} [kM]B.* Etcd has a leader. 1"),
            ("Who did that?", ["Audit"], $"ops 127.0.0.1 game pin done {night.Pinned} instance=game-2"),
        ];
        await using var tab = await chromium.OpenAsync(night.Cluster);
        foreach (var (question, clicks, answer) in questions)
        {
            clicks.Length.ShouldBeLessThanOrEqualTo(2, question);
            await tab.GoAsync("", "^Overview.*Namespaces");
            foreach (var click in clicks)
                await FollowAsync(tab, click);
            await tab.SeeAsync(answer);
            await tab.CheckAccessibilityAsync();
        }
    }

    /// <summary>Takes the pictures of docs/operate/console.md from a larger cluster.</summary>
    [PicturesFact, Trait("Category", "Manual")]
    public async Task Pictures_OfABadNight_ShowEveryScreen()
    {
        await using var night = await BadNight.StartAsync(3, 120);
        await Pictures.TakeAsync(chromium, night, PicturesFactAttribute.Folder!);
    }

    private static async Task FollowAsync(Tab tab, string click)
    {
        if (click is ['?', .. var key])
        {
            await tab.Page.GetByRole(AriaRole.Searchbox).FillAsync(key);
            await tab.Page.Keyboard.PressAsync("Enter");
            return;
        }
        await (click.StartsWith("the ") ? tab.Page.GetByRole(AriaRole.Link, new() { Name = click }) : tab.Link(click)).ClickAsync();
        await tab.SeeAsync("^(?!Overview)");
    }
}
