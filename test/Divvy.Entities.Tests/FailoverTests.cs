using Divvy.Entities.Tests.Fixtures;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>A real PostgreSQL fails over while work is between two shards (D7 in docs/design/database.md).</summary>
[Trait("Category", "Slow")]
public sealed class FailoverTests : IAsyncLifetime
{
    private readonly DisposableGroup parts = new();
    private Postgres primary = null!;
    private Postgres replica = null!;
    private World world = null!;
    private TaskCompletionSource held = null!;
    private string other = "";

    public async Task InitializeAsync()
    {
        primary = parts.Own(new Postgres());
        replica = parts.Own(new Postgres());
        await primary.InitializeAsync();
        var web = new Web(app => app.MapPost("/both", (EntityClient entities) => CallBothAsync(entities)).WithIdempotencyKey());
        world = parts.Own(await World.StartAsync(
            options: entities =>
            {
                entities.CallTimeout = Eventually.Patience;
                entities.TurnTimeout = Eventually.Patience / 2;
            },
            more: services => services.AddSingleton<IStartupFilter>(web),
            database: Postgres.ConnectionTo($"127.0.0.1:{primary.Port},127.0.0.1:{replica.Port}")));
        other = world.KeyAwayFrom("a");
        held = world.Script.Hold("held");
        world.Programs["note"] = _ => Task.FromResult("note");
        world.Programs["held"] = async _ =>
        {
            await world.Script.RunAsync("held", default);
            return "held";
        };
        await world.Cluster.WaitForEntitiesAsync();
        await replica.FollowAsync(primary);
        await replica.StopAsync();
    }

    public async Task DisposeAsync() => await parts.DisposeAsync();

    [InstalledFact("initdb")]
    public async Task Message_WhoseSendersTurnIsLost_IsNotApplied()
    {
        await world.Scripted("a").TellAsync(other, "held");

        await FailOverAsync();

        await world.Scripted(other).RunAsync("note");
        (await world.Scripted(other).ResultsAsync()).ShouldBe(["note"]);
        await world.Log.WaitForAsync("has lost acknowledged writes");
    }

    [InstalledFact("initdb")]
    public async Task Turn_WhoseCallsAreLost_MakesThemAgain()
    {
        world.Programs["caller"] = async run =>
        {
            await run.Entities.Get<Scripted>(other).RunAsync("note");
            return await run.Entities.Get<Scripted>(other).RunAsync("held");
        };
        var call = world.Scripted("a").RunAsync("caller");

        await FailOverAsync();

        await call;
        (await world.Scripted(other).ResultsAsync()).ShouldBe(["note", "held"]);
    }

    [InstalledFact("initdb")]
    public async Task Request_WhoseFirstCallIsLost_FailsAndItsRepeatMakesBothOnce()
    {
        var first = Web.PostAsync(world.Cluster.Instances[0], "/both");

        await FailOverAsync();

        (await first).ShouldStartWith("504");
        (await Web.PostAsync(world.Cluster.Instances[1], "/both")).ShouldStartWith("200");
        (await world.Scripted("a").ResultsAsync()).ShouldBe(["note"]);
        (await world.Scripted(other).ResultsAsync()).ShouldBe(["held"]);
    }

    [InstalledFact("initdb")]
    public async Task Call_DuringARestartWithoutALoss_TakesEffectOnceAndNoLossIsReported()
    {
        world.Programs["caller"] = run => CallBothAsync(run.Entities);
        var call = world.Scripted("caller").RunAsync("caller");
        await world.EnteredAsync("held");

        await primary.StopAsync(isCrash: true);
        await primary.StartAsync();
        held.SetResult();

        await call;
        (await world.Scripted("a").ResultsAsync()).ShouldBe(["note"]);
        (await world.Scripted(other).ResultsAsync()).ShouldBe(["held"]);
        world.Log.Text.ShouldNotContain("lost acknowledged");
    }

    private async Task<string> CallBothAsync(EntityClient entities)
    {
        await entities.Get<Scripted>("a").RunAsync("note");
        return await entities.Get<Scripted>(other).RunAsync("held");
    }

    private async Task FailOverAsync()
    {
        await world.EnteredAsync("held");
        await primary.StopAsync(isCrash: true);
        await replica.StartAsync();
        await replica.PromoteAsync();
        held.SetResult();
    }
}
