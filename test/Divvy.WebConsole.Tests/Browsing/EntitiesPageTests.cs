using Divvy.Access.Audit;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Entities;
using Divvy.TestKit;
using Divvy.WebConsole.Tests.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.WebConsole.Tests.Browsing;

[Collection(nameof(Chromium))]
[Trait("Category", "Slow")]
public sealed class EntitiesPageTests(Chromium chromium)
{
    private const string Markup = "<img src=x>\u202e";

    [BrowserFact]
    public async Task ParkedMessages_AfterARestart_LeadTheOverview_AndAreRetriedInThreeClicks()
    {
        await using var cluster = await StartAsync();
        var first = await AddInstanceAsync(cluster);
        var gates = Enumerable.Range(0, 30).Select(number => $"gate-{number}").ToList();
        await Task.WhenAll(gates.Select(key => ClientOf(first).Get<Gate>(key).KnockAsync("ann")));
        await cluster.SeeAsync("entities", "30 messages in game are parked");
        await cluster.EndInstanceAsync(first, isKilled: true);
        await cluster.ExpireSessionAsync("game", "a");
        await cluster.StopServerAsync(0);
        await cluster.StartServerAsync(0);
        var entities = ClientOf(await AddInstanceAsync(cluster));
        await Task.WhenAll(gates.Select(key => entities.Get<Gate>(key).OpenAsync()));
        await using var tab = await chromium.OpenAsync(cluster);

        await tab.Link("30 messages in game are parked.").ClickAsync();
        await tab.SeeAsync(@"parked 30 message Gate Enter System.InvalidOperationException .*Parked work.*It is closed to ann");
        await tab.CheckAccessibilityAsync();
        await tab.DoAsync("Retry all", "30 messages of Gate: Enter, System.InvalidOperationException");

        await tab.SeeAsync("Nothing is parked, waiting or overdue");
        (await Task.WhenAll(gates.Select(key => entities.Get<Gate>(key).GuestsAsync()))).ShouldAllBe(guests => guests == "ann");
        (await cluster.GetAsync<AuditEntry[]>("audit")).ShouldContain(entry => entry.Verb == "entities retry-all" && entry.Outcome == "done");
        await tab.DoAsync("Pause entities", "Calls keep working");
        await tab.SeeAsync("The timers of this namespace are paused");
        await tab.DoAsync("Resume entities", "run now");
        await tab.GoAsync("storage", @"Fullest shard a \d");
        await tab.CheckAccessibilityAsync();
    }

    [BrowserFact]
    public async Task UsersText_StaysTextAndIsCut_AndAMonitorSeesOnlyCounts()
    {
        await using var cluster = await StartAsync();
        var gate = ClientOf(await AddInstanceAsync(cluster)).Get<Gate>(Markup);
        await gate.KnockAsync(Markup + new string('x', 100_000));
        await cluster.SeeAsync("entities", "1 message in game is parked");
        await gate.WriteSignAsync(Markup + new string('y', 100_000));
        await using var tab = await chromium.OpenAsync(cluster, "entities");

        await tab.SeeAsync(@"Parked work.*It is closed to <img src=x>\\u202ex+\.\.\. .*Recent exceptions.*Example at a");
        await tab.Page.Locator("summary").ClickAsync();
        await tab.SeeAsync(@"Key <img src=x>\\u202e at .*Gate.Enter");
        await CheckTextAsync(tab, 5_000);
        await tab.Link(@"Gate/<img src=x>\u202e").ClickAsync();
        await tab.SeeAsync(@"State \[.*yyy\.\.\. Timers, messages and effects");
        await CheckTextAsync(tab, 22_000);

        await using var monitor = await chromium.OpenAsync(cluster, "entities", TestCluster.Viewer);
        await monitor.SeeAsync("parked 1 message Gate Enter .*needs the role operate:game.*needs the role admin:game.*Gate.Enter System.Invalid");
        (await monitor.Page.ContentAsync()).ShouldNotMatch("closed to|src=x|Retry all");
        await monitor.GoAsync("entity?class=Gate&key=east", "This needs the role operate:game");
    }

    [BrowserFact]
    public async Task OneEntity_HasItsParkedMessageDroppedOrRetried_AndItsTimerFiredOrCancelled()
    {
        await using var cluster = await StartAsync();
        var gate = ClientOf(await AddInstanceAsync(cluster)).Get<Gate>("east");
        await using var tab = await chromium.OpenAsync(cluster, "entity?class=Gate&key=east");

        foreach (var (verb, guests) in new[] { ("Drop", ""), ("Retry", "<b>ann") })
        {
            await gate.KnockAsync("<b>ann");
            await SeeAfterRefreshAsync(tab, @"Gate/east parked \w+ from Gate/east Enter\(.*ann.*It is closed to <b>ann");
            await gate.OpenAsync();
            await tab.DoAsync(verb, "The message");
            await SeeAfterRefreshAsync(tab, "messages and effects There are none");
            (await gate.GuestsAsync()).ShouldBe(guests);
        }

        foreach (var (verb, guests) in new[] { ("Cancel timer", "<b>ann"), ("Fire", "<b>annbob") })
        {
            await gate.InviteAsync("bob");
            await SeeAfterRefreshAsync(tab, "timer bob once Enter");
            await tab.DoAsync(verb, "The timer");
            await SeeAfterRefreshAsync(tab, "messages and effects There are none");
            (await gate.GuestsAsync()).ShouldBe(guests);
        }
    }

    [BrowserFact]
    public async Task Drop_RunsTheFailureHandler_UnlessTheOperatorSkipsIt()
    {
        await using var cluster = await StartAsync();
        var gate = ClientOf(await AddInstanceAsync(cluster)).Get<Gate>("east");
        await using var tab = await chromium.OpenAsync(cluster, "entity?class=Tower&key=north");

        await gate.CallTowerAsync("ann");
        await SeeAfterRefreshAsync(tab, "Tower/north parked");
        await tab.DoAsync("Drop", "nothing is refunded or undone", ("Run no failure handler", "true"));
        await gate.CallTowerAsync("bob");
        await SeeAfterRefreshAsync(tab, "Tower/north parked.*bob");
        await tab.DoAsync("Drop", "that handler runs once");

        await Eventually.HoldsAsync(async () => (await gate.GuestsAsync()).ShouldBe("-bob"));
    }

    private static EntityClient ClientOf(WebApplication instance) => instance.Services.GetRequiredService<EntityClient>();

    private static async Task CheckTextAsync(Tab tab, int maxLength)
    {
        (await tab.Page.Locator("main img").CountAsync()).ShouldBe(0);
        var text = await tab.TextAsync();
        text.ShouldNotContain('\u202e');
        text.Length.ShouldBeLessThan(maxLength);
        await tab.CheckAccessibilityAsync();
    }

    private static Task SeeAfterRefreshAsync(Tab tab, string pattern) => Eventually.HoldsAsync(async () =>
    {
        await tab.Button("Refresh").ClickAsync();
        await tab.SeeAsync("Read from the owner|has no state");
        (await tab.TextAsync()).ShouldMatch(pattern);
    });

    private static async Task<TestCluster> StartAsync()
    {
        var cluster = await TestCluster.StartAsync();
        await cluster.SendAsync("namespaces", new { name = "game", shards = 4 });
        return cluster;
    }

    private static async Task<WebApplication> AddInstanceAsync(TestCluster cluster)
    {
        var instance = await cluster.RunAsync(services => services.AddShardStore("game").AddEntity<Gate>().AddEntity<Tower>()
            .AddEntityClient("game", options => options.MaxAttempts = 1)
            .Configure<ShardHostOptions>(options =>
            {
                options.InstanceId = "a";
                options.Servers = [cluster.AddressOf(0)];
                options.Credentials.Token = TestCluster.Admin;
            }));
        await cluster.SettleAsync("game", "a=4");
        return instance;
    }
}

public sealed class Gate : Entity<List<string>>
{
    public void Knock(string guest)
    {
        State.Clear();
        Send<Gate>(Key).Enter(guest);
    }

    public void CallTower(string guest) => Seal.Use(seal => Send<Tower>("north").OnFailure(TurnAway).Announce(guest, seal));

    public void TurnAway(FinalFailure failure, string guest) => State.Add($"-{guest}");

    public void Open() => State.Add("");

    public void WriteSign(string text) => State.Add(text);

    public void Invite(string guest) => Schedule<Gate>(guest, TimeSpan.FromDays(1)).Enter(guest);

    public void Enter(string guest) => State.Add(State.Count > 0 ? guest : throw new InvalidOperationException($"It is closed to {guest}."));

    [ReadOnly]
    public string Guests() => string.Concat(State);
}

/// <summary>It cannot read its messages, so they are parked despite their handlers.</summary>
public sealed class Tower : Entity<List<string>>
{
    [RetryPolicy(Attempts = 1)]
    public void Announce(string guest, Seal seal) => State.Add($"{guest} {seal.Version}");
}

/// <summary>An argument that only its sender can read, as after a deployment that has changed its type.</summary>
public sealed class Seal
{
    [ThreadStatic]
    private static bool isSending;

    public int Version
    {
        get;
        init => field = isSending || value == 0 ? value : throw new System.Text.Json.JsonException("The seal is broken.");
    }

    internal static void Use(Action<Seal> send)
    {
        isSending = true;
        send(new() { Version = 1 });
        isSending = false;
    }
}
