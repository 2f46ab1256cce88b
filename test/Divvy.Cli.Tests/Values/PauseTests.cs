using System.Net;
using Divvy.Commands.Output;
using Divvy.Entities;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Values;

/// <summary><c>ns pause</c>, and the exports and imports that rely on it.</summary>
[Trait("Category", "Slow")]
public sealed class PauseTests
{
    private const int Purses = 12;

    [Fact]
    public async Task Pause_HoldsMessagesOnOldAndNewInstances_AndIsVisibleUntilItIsResumed()
    {
        await using var cluster = await StartAsync();
        var entities = EntitiesOf(await cluster.AddInstanceAsync("a"));

        await cluster.RunAsync("ns pause default --token view", ExitCode.Denied);
        (await cluster.RunAsync("ns pause default")).ShouldStartWith("Paused.");
        await cluster.AddInstanceAsync("b");
        foreach (var number in Enumerable.Range(0, Purses))
            await entities.Get<Purse>($"{number}").GiveAsync("last", 1);

        (await cluster.RunAsync("ns list")).ShouldContain("default (paused)");
        await Eventually.HoldsAsync(async () => (await cluster.RunAsync("safe")).ShouldContain("divvy ns resume default"));
        (await entities.Get<Purse>("last").CountAsync()).ShouldBe(0);
        (await cluster.RunAsync("ns resume default")).ShouldBe("Resumed.");
        await Eventually.Until(async () => await entities.Get<Purse>("last").CountAsync() == Purses, "the messages");
        (await cluster.RunAsync("ns list")).ShouldNotContain("paused");
    }

    [Fact]
    public async Task Pause_OfWrites_RejectsWritesAndServesReads()
    {
        await using var cluster = await StartAsync();
        var url = $"{(await cluster.AddInstanceAsync("a")).Urls.First()}/ann";
        using var http = new HttpClient();
        (await http.PostAsync(url, null)).EnsureSuccessStatusCode();

        await cluster.RunAsync("ns pause default --writes");

        using var rejected = await http.PostAsync(url, null);
        rejected.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await rejected.Content.ReadAsStringAsync()).ShouldContain("paused");
        (await http.GetStringAsync(url)).ShouldBe("1");
    }

    [Fact]
    public async Task Pause_OfWrites_RejectsCallsAsNotRun_ButNoneThatFollowsTheResume()
    {
        await using var cluster = await StartAsync();
        var purse = EntitiesOf(await cluster.AddInstanceAsync("a")).Get<Purse>("0");
        await purse.TakeAsync(1);
        await cluster.RunAsync("ns pause default --writes");

        var failure = await Should.ThrowAsync<EntityException>(purse.TakeAsync(2));

        failure.Reason.ShouldBe("An operator has paused the writes of namespace default.");
        failure.Failure.ShouldBe(EntityFailure.Unavailable);
        failure.MayHaveRun.ShouldBeFalse();
        await cluster.RunAsync("ns resume default");
        await purse.TakeAsync(2);
        (await purse.CountAsync()).ShouldBe(3);
    }

    [Fact]
    public async Task Pause_OfWork_DoesNotLiftOneOfWrites()
    {
        await using var cluster = await StartAsync();
        var purse = EntitiesOf(await cluster.AddInstanceAsync("a")).Get<Purse>("0");
        await cluster.RunAsync("ns pause default --writes");

        (await cluster.RunAsync("ns pause default")).ShouldContain("Its writes stay paused too.");
        await cluster.RunAsync("values import - --pause", input: """{"key":"ann","value":1}""");

        (await Should.ThrowAsync<EntityException>(purse.TakeAsync(1))).Reason.ShouldContain("paused the writes");
    }

    [Fact]
    public async Task Import_WithPause_HoldsBackOnlyTheWork_OnceItIsComplete()
    {
        await using var cluster = await StartAsync();
        var entities = EntitiesOf(await cluster.AddInstanceAsync("a"));

        await cluster.RunAsync("values import - --pause", input: """{"key":"ann","value":1}""");

        await entities.Get<Purse>("0").GiveAsync("last", 1);
        (await cluster.RunAsync("ns list")).ShouldContain("default (paused)");
        (await entities.Get<Purse>("last").CountAsync()).ShouldBe(0);
    }

    [Fact]
    public async Task Export_WhileMoneyMoves_WarnsOrIsConsistent()
    {
        await using var source = await StartAsync();
        var entities = EntitiesOf(await source.AddInstanceAsync("a"));
        await source.AddInstanceAsync("b");
        var given = 0;
        await GiveAllAsync();
        // Before each page, every purse gives to the next one, if it can.
        source.Intercept = async (http, next) =>
        {
            await GiveAllAsync();
            await next(http);
        };

        (await source.RunAsync(["values", "export", source.Folder.File("moving.jsonl")])).ShouldContain("Warning: values changed");
        (await source.RunAsync(["values", "export", source.Folder.File("still.jsonl"), "--consistent"])).ShouldNotContain("Warning");

        (await source.RunAsync("ns list")).ShouldNotContain("paused");
        await using var target = await StartAsync();
        var copies = EntitiesOf(await target.AddInstanceAsync("a"));
        await target.RunAsync("ns pause default --writes");
        await target.ImportAsync(await File.ReadAllLinesAsync(source.Folder.File("still.jsonl")));
        await target.RunAsync("ns resume default");
        var purses = Enumerable.Range(0, Purses).Select(number => copies.Get<Purse>($"{number}")).ToList();
        await Eventually.HoldsAsync(async () => (await Task.WhenAll(purses.Select(purse => purse.CountAsync()))).Sum().ShouldBe(0));

        Task GiveAllAsync() => Task.WhenAll(Enumerable.Range(0, Purses).Select(number => Record.ExceptionAsync(async () =>
        {
            // During a pause, a call waits.
            using var late = new CancellationTokenSource(TimeSpan.FromMilliseconds(500));
            await entities.Get<Purse>($"{number}").GiveAsync($"{(number + 1) % Purses}", Interlocked.Increment(ref given), late.Token);
        })));
    }

    [Fact]
    public async Task Export_OfACollectionThatChanges_FailsUnlessItIsConsistent()
    {
        await using var source = await StartAsync();
        var purse = EntitiesOf(await source.AddInstanceAsync("a")).Get<Purse>("0");
        await purse.RecordAsync(500);
        source.Intercept = async (http, next) =>
        {
            await purse.RecordAsync(50);
            await next(http);
        };

        (await source.RunAsync(["values", "export", source.Folder.File("moving.jsonl")], ExitCode.Failed)).ShouldContain("Export with --consistent");
        File.Exists(source.Folder.File("moving.jsonl")).ShouldBeFalse();

        source.Intercept = (http, next) => next(http);
        await source.RunAsync(["values", "export", source.Folder.File("still.jsonl"), "--consistent"]);
        var lines = await purse.RecordAsync(0);
        await using var target = await StartAsync();
        var copy = EntitiesOf(await target.AddInstanceAsync("a")).Get<Purse>("0");
        await target.ImportAsync(await File.ReadAllLinesAsync(source.Folder.File("still.jsonl")));
        (await copy.RecordAsync(0)).ShouldBe(lines);
    }

    [Fact]
    public async Task Export_OfValuesThatDoNotChange_DoesNotWarn()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 4", "a");
        await cluster.RunAsync("values set ann 1 --expires-in 7d");

        var output = await cluster.RunAsync(["values", "export", cluster.Folder.File("out.jsonl")]);

        output.ShouldStartWith("Exported 1 value");
        output.ShouldNotContain("Warning");
    }

    [Fact]
    public async Task Import_ThatAnOwnerWouldRejectLate_WritesNothing()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 4");
        cluster.ConfigureStore = store => store.MaxValueBytes = 1000;
        await cluster.AddInstanceAsync("a");
        var small = Enumerable.Range(0, 3000).Select(number => $$"""{"key":"k{{number}}","value":1}""");

        var output = await cluster.ImportAsync([.. small, $$"""{"key":"large","value":"{{new string('x', 2000)}}"}"""], ExitCode.Failed);

        output.ShouldContain("line 3001");
        output.ShouldContain("Nothing was imported");
        (await cluster.ExportAsync()).ShouldBeEmpty();
    }

    private static EntityClient EntitiesOf(WebApplication instance) => instance.Services.GetRequiredService<EntityClient>();

    /// <summary>Instances learn of a pause with their next heartbeat, which a short session makes frequent.</summary>
    private static async Task<ValueCluster> StartAsync()
    {
        var cluster = await ValueCluster.StartAsync("--shards 4 --session-ttl 10s");
        cluster.ConfigureServices = services => services.AddEntity<Purse>();
        return cluster;
    }
}

public sealed class Purse : Entity<int>
{
    public void Give(string to, int amount)
    {
        State -= amount;
        Send<Purse>(to).Take(amount);
    }

    public void Take(int amount) => State += amount;

    /// <summary>Adds lines, and returns how many it can read.</summary>
    public async Task<int> Record(int count)
    {
        var lines = GetList<string>("lines");
        await Task.WhenAll(Enumerable.Repeat("a line", count).Select(lines.AddAsync));
        return (await lines.ToListAsync()).Count;
    }

    [ReadOnly]
    public int Count() => State;
}
