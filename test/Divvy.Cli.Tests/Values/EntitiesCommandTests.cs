using System.Text.Json;
using Divvy.Commands.Output;
using Divvy.Entities;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Values;

[Trait("Category", "Slow")]
public sealed class EntitiesCommandTests
{
    [Fact]
    public async Task ParkedMessages_AreShownRetriedAndDropped()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 4");
        cluster.ConfigureServices = services => services.AddEntity<Door>().AddEntityClient(ValueCluster.Space, options => options.MaxAttempts = 1);
        var door = (await cluster.AddInstanceAsync("a")).Services.GetRequiredService<EntityClient>().Get<Door>("front");
        (await cluster.RunAsync("entities parked")).ShouldEndWith("Nothing is parked.");
        await door.KnockAsync("ann");
        await door.KnockAsync("\u001b[2Jbob");
        await Eventually.Until(async () => (await cluster.RunAsync("entities parked")).Split('\n').Length == 3, "two parked messages");

        var shown = await cluster.RunAsync("entities show Door front");
        shown.ShouldStartWith("""State: {"knocks":2,"isOpen":false,"guests":[]}""");
        shown.ShouldMatch(@"Door +front +timer +lock +Open\(false\) +\S+Z +0 3 \* \* \* in UTC +0");
        shown.ShouldMatch("""parked +\w{16} +Enter\("ann"\) +\S+Z +from Door/front +1 +System.InvalidOperationException: It is closed to ann""");
        shown.ShouldNotContain("\u001b");
        (await cluster.RunAsync("entities list Door")).ShouldMatch("^KEY +STATE\nfront +{");
        var ids = JsonDocument.Parse(await cluster.RunAsync("entities parked -o json")).RootElement.EnumerateArray()
            .OrderBy(one => one.GetProperty("call").GetString()!.Length).Select(one => one.GetProperty("id").GetString()).ToList();

        await door.OpenAsync(true);
        await cluster.RunAsync($"entities drop Door front {ids[1]} --token operate", ExitCode.Denied);
        await cluster.RunAsync($"entities drop Door front {ids[1]}");
        await cluster.RunAsync($"entities retry Door front {ids[0]}");

        await Eventually.Until(async () => await cluster.RunAsync("entities parked -o json") == "[]", "the retry");
        (await cluster.RunAsync("entities show Door front")).ShouldContain("""guests":["ann"]""");
        (await cluster.RunAsync($"entities retry Door front {ids[0]}", ExitCode.NotFound)).ShouldContain("has no parked message");
        (await cluster.RunAsync("entities show door front", ExitCode.NotFound)).ShouldContain("has no state, timers or messages; the key has a state under the stored name Door");
    }

    [Fact]
    public async Task EffectsAndProjections_AreShown_AndAProjectionIsRebuilt()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 4");
        var visits = new VisitCounter();
        cluster.ConfigureServices = services => services.AddEffect<Bell>().AddProjection<Door>("doors").To(_ => visits);
        var door = (await cluster.AddInstanceAsync("a")).Services.GetRequiredService<EntityClient>().Get<Door>("front");
        var id = await door.RingAsync();

        await Eventually.HoldsAsync(async () => (await cluster.RunAsync("entities show Door front")).ShouldMatch($@"effect +{id} +Bell/Ring\(\) .+It is broken"));
        await Eventually.HoldsAsync(async () => (await cluster.RunAsync("entities projections")).ShouldMatch("doors +filled +100%"));
        await door.WaitForProjectionsAsync();
        var before = visits.Count;
        (await cluster.RunAsync("entities rebuild Doors", ExitCode.NotFound)).ShouldContain("has no projection Doors");
        await cluster.RunAsync("entities rebuild doors --token operate", ExitCode.Denied);
        await cluster.RunAsync("entities rebuild doors");

        await Eventually.Until(() => visits.Count > before, "the copy");
    }

    [Fact]
    public async Task Import_OfMessages_NeedsAPause_AndTheyThenRunOnce()
    {
        await using var source = await ValueCluster.StartAsync("--shards 4");
        var door = (await StartAsync(source, "a", isPaused: true)).Services.GetRequiredService<EntityClient>().Get<Door>("front");
        await door.OpenAsync(true);
        await door.KnockAsync("ann");
        var lines = await source.ExportAsync();
        await using var target = await ValueCluster.StartAsync("--shards 2");

        var running = await StartAsync(target, "a", isPaused: false);
        var rejection = await target.ImportAsync(lines, ExitCode.Failed);
        rejection.ShouldContain("divvy ns pause");
        rejection.ShouldContain("set Divvy:Entities:IsPaused");
        await target.EndInstanceAsync(running, isKilled: false);
        var paused = await StartAsync(target, "b", isPaused: true);
        await target.ImportAsync(lines);
        (await target.RunAsync("entities show Door front")).ShouldMatch("""(?s)guests":\[].*message +Door/front +Enter""");
        await target.EndInstanceAsync(paused, isKilled: false);
        await StartAsync(target, "c", isPaused: false);

        await Eventually.HoldsAsync(async () => (await target.RunAsync("entities show Door front")).ShouldContain("""guests":["ann"]"""));

        static async Task<WebApplication> StartAsync(ValueCluster cluster, string id, bool isPaused)
        {
            cluster.ConfigureServices = services =>
                services.AddEntity<Door>().AddEntityClient(ValueCluster.Space, options => options.IsPaused = isPaused);
            return await cluster.AddInstanceAsync(id);
        }
    }
}

public sealed class Door : Entity<Door.Hall>
{
    public void Knock(string guest)
    {
        State.Knocks++;
        Send<Door>(Key).Enter(guest);
        Schedule<Door>("lock", Recurrence.Cron("0 3 * * *")).Open(false);
    }

    public Guid Ring()
    {
        State.Knocks++;
        return Run<Bell>().Ring().Id;
    }

    public void Open(bool isOpen) => State.IsOpen = isOpen;

    public void Enter(string guest) => State.Guests.Add(State.IsOpen ? guest : throw new InvalidOperationException($"It is closed to {guest}."));

    public sealed class Hall
    {
        public int Knocks { get; set; }

        public bool IsOpen { get; set; }

        public List<string> Guests { get; } = [];
    }
}

public sealed class Bell : Effect
{
    public void Ring() => throw new IOException("It is broken.");
}

public sealed class VisitCounter : IProjection<Door.Hall>
{
    private int count;

    public int Count => Volatile.Read(ref count);

    public Task ApplyAsync(IReadOnlyList<EntityChange<Door.Hall>> changes, CancellationToken cancellationToken) =>
        Task.FromResult(Interlocked.Add(ref count, changes.Count));
}
