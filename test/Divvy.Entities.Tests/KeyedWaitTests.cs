using Divvy.Entities.Tests.Fixtures;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>Requests with an idempotency key that wait for an outcome (E38).</summary>
[Trait("Category", "Slow")]
public sealed class KeyedWaitTests
{
    [Theory]
    [InlineData("/at/a")]
    [InlineData("/record/start/a")]
    public async Task Request_ThatIsRepeatedForHours_StartsItsWorkOnce_AndGetsTheOutcome(string path)
    {
        await using var world = await StartAsync();
        for (var repeat = 0; repeat < 6; repeat++)
        {
            (await PostAsync(world, path)).ShouldBe("202 ");
            await world.AdvanceAsync(TimeSpan.FromMinutes(50));
        }

        await CashboxOf(world, "job").CloseAsync("paid");

        (await PostAsync(world, path), await CashboxOf(world, "a").SumAsync()).ShouldBe(("200 \"paid\"", 1));
    }

    [Fact]
    public async Task Refusal_BeforeAWaitInVain_IsFinal()
    {
        await using var world = await StartAsync();
        (await PostAsync(world, "/record/take")).ShouldBe("200 False False ");
        await CashboxOf(world, "a").AddAsync(5);
        (await PostAsync(world, "/record/take")).ShouldBe("200 False False ");

        await CashboxOf(world, "job").CloseAsync("paid");

        (await PostAsync(world, "/record/take"), await CashboxOf(world, "a").SumAsync()).ShouldBe(("200 False False paid", 5));
    }

    [Theory]
    [InlineData("/record/loop", 1)]
    [InlineData("/record/race", 1)]
    [InlineData("/record/both", 2)]
    public async Task Response_IsStored_UnlessAWaitIsStillOpen(string path, int runs)
    {
        await using var world = await StartAsync();
        var first = PostAsync(world, path);
        await world.EnteredAsync("outcome", times: 2);
        await CashboxOf(world, "job").CloseAsync("paid");

        (await first, await PostAsync(world, path)).ShouldBe(("200 paid", "200 paid"));

        world.Script.RunsOf("responds").ShouldBe(runs);
    }

    [Fact]
    public async Task Change_AfterAWaitInVain_MakesTheResponseFinal_WithAWarning()
    {
        await using var world = await StartAsync();
        (await PostAsync(world, "/record/count")).ShouldBe("202 ");
        await CashboxOf(world, "job").CloseAsync("paid");

        (await PostAsync(world, "/record/count")).ShouldBe("202 ");

        world.Log.Text.ShouldContain("Make the wait its last step");
    }

    [Fact]
    public async Task Wait_WithoutALimit_EndsWhenItsClientLeaves()
    {
        await using var world = await StartAsync();
        using var leaving = new CancellationTokenSource();
        using var request = new HttpRequestMessage(HttpMethod.Post, "/record/endless") { Headers = { { "Idempotency-Key", "one" } } };
        var response = world.Cluster.CreateClient().SendAsync(request, leaving.Token);
        await world.EnteredAsync("outcome", times: 2);

        await leaving.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(response);
        await world.EnteredAsync("has ended");
    }

    private static EntityRef<Cashbox> CashboxOf(World world, string key) => world.ClientFor(key).Get<Cashbox>(key);

    private static Task<string> PostAsync(World world, string path) => Web.PostAsync(world.Cluster.Instances[0], path);

    private static Task<World> StartAsync() => Web.StartAsync(Map, more: services => services.AddEntity<Cashbox>());

    private static void Map(IEndpointRouteBuilder routes)
    {
        var entities = routes.ServiceProvider.GetRequiredService<EntityClient>();
        var script = routes.ServiceProvider.GetRequiredService<Script>();
        var job = entities.Get<Cashbox>("job");
        var box = entities.Get<Cashbox>("a");
        routes.MapPost("/at/{id}", StartAndWaitAsync).WithIdempotencyKeyAt<Cashbox>("id");
        var record = routes.MapGroup("/record").WithIdempotencyKey();
        record.MapPost("/start/{id}", StartAndWaitAsync);
        record.MapPost("/take", async () => $"{await box.TryTakeAsync(1)} {await box.TryTakeAsync(2)} {await job.WaitForOutcomeAsync(TimeSpan.Zero)}");
        record.MapPost("/loop", async () =>
        {
            string? outcome = null;
            while (outcome is null)
                outcome = await job.WaitForOutcomeAsync(TimeSpan.Zero);
            return await RespondAsync(outcome);
        });
        record.MapPost("/race", async () =>
        {
            using var end = new CancellationTokenSource();
            var loser = box.WaitForReachedAsync(1, TimeSpan.FromHours(1), cancellationToken: end.Token);
            var outcome = await job.WaitForOutcomeAsync(TimeSpan.FromHours(1));
            await end.CancelAsync();
            await Record.ExceptionAsync(() => loser);
            return await RespondAsync(outcome);
        });
        record.MapPost("/both", async () =>
        {
            await box.WaitForReachedAsync(1, TimeSpan.Zero);
            return await RespondAsync(await job.WaitForOutcomeAsync(TimeSpan.FromHours(1)));
        });
        record.MapPost("/count", async () =>
        {
            var outcome = await job.WaitForOutcomeAsync(TimeSpan.Zero);
            await box.AddAsync(1);
            return outcome is null ? Results.Accepted() : Results.Ok(outcome);
        });
        record.MapPost("/endless", async () =>
        {
            await Record.ExceptionAsync(() => job.WaitForOutcomeAsync(Timeout.InfiniteTimeSpan));
            await script.RunAsync("has ended", default);
        });

        async Task<IResult> StartAndWaitAsync(string id)
        {
            await entities.Get<Cashbox>(id).AddAsync(1);
            return await job.WaitForOutcomeAsync(TimeSpan.Zero) is { } outcome ? Results.Ok(outcome) : Results.Accepted();
        }

        async Task<string?> RespondAsync(string? outcome)
        {
            await script.RunAsync("responds", default);
            return outcome;
        }
    }
}
