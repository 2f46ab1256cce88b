using System.Net;
using System.Security.Claims;
using Divvy.Client.AspNetCore;
using Divvy.Client.Storage;
using Divvy.Entities.Tests.Fixtures;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>The <c>Idempotency-Key</c> header.</summary>
[Trait("Category", "Slow")]
public sealed class HttpTests
{
    [Theory]
    [InlineData("/accounts/a/deposit?amount=")]
    [InlineData("/plain/a?amount=")]
    public async Task Request_Repeated_TakesEffectOnceForEachUserAndKey(string path)
    {
        await using var world = await StartAsync();
        (await PostAsync(world, $"{path}5", "one")).ShouldBe("200 5");
        await world.Cluster.OwnerOf("a").CrashAsync();

        (await PostAsync(world, $"{path}5", "one")).ShouldBe("200 5");
        (await PostAsync(world, $"{path}6", "one")).ShouldMatch("^422 .*another request");
        (await PostAsync(world, $"{path}5", "one", user: "bob")).ShouldBe("200 10");
        (await PostAsync(world, $"{path}5", "two")).ShouldBe("200 15");
        (await PostAsync(world, $"{path}5", "")).ShouldBe("200 20");
        (await PostAsync(world, $"{path}5", "")).ShouldBe("200 25");
    }

    [Fact]
    public async Task Endpoint_RepeatedWhileItRuns_WaitsForTheFirstResponse_AndGets409AfterTheCallTimeout()
    {
        await using var world = await StartAsync(options => (options.CallTimeout, options.TurnTimeout) = (TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(1)));
        var held = world.Script.Hold("written");
        var first = PostAsync(world, "/plain/a?amount=5", "one");
        await world.EnteredAsync("written");

        (await PostAsync(world, "/plain/a?amount=5", "one")).ShouldMatch("^409 .*still running");
        var repeat = PostAsync(world, "/plain/a?amount=5", "one");
        (await PostAsync(world, "/plain/a?amount=6", "one")).ShouldStartWith("422");
        held.SetResult();

        (await Task.WhenAll(first, repeat)).ShouldBe(["200 5", "200 5"]);
    }

    [Theory]
    [InlineData("begun", "^200 5$")]
    [InlineData("written", "^504 .*has taken effect")]
    public async Task Endpoint_ThatFails_RunsAgainOnlyIfItHasNotWritten(string step, string repeated)
    {
        await using var world = await StartAsync();
        world.Script.Fail(step);
        (await PostAsync(world, "/plain/a?amount=5", "one")).ShouldStartWith("500");
        world.Script.Steps.Clear();

        (await PostAsync(world, "/plain/a?amount=5", "one")).ShouldMatch(repeated);
        (await PostAsync(world, "/plain/a?amount=0", "")).ShouldBe("200 5");
    }

    [Fact]
    public async Task Endpoint_WhoseClientHasGivenUp_KeepsItsResponseForTheRepeat()
    {
        await using var world = await StartAsync();
        using var patience = new CancellationTokenSource();
        var held = world.Script.Hold("written");
        using var request = new HttpRequestMessage(HttpMethod.Post, "/plain/a?amount=5") { Headers = { { "Idempotency-Key", "one" }, { "User", "ann" } } };
        var first = world.Cluster.OwnerOf("a").CreateClient().SendAsync(request, patience.Token);
        await world.EnteredAsync("written");

        await patience.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(first);
        await world.EnteredAsync("aborted");
        held.SetResult();

        var repeated = "";
        await Eventually.Until(async () => !(repeated = await PostAsync(world, "/plain/a?amount=5", "one")).StartsWith("409", StringComparison.Ordinal), "the end of the request");
        repeated.ShouldBe("200 5");
    }

    [Fact]
    public async Task Header_AtAnEndpointThatHasNotAskedForIt_DoesNotSwitchOffTheLimiter()
    {
        await using var world = await StartAsync();
        for (var request = 0; request < 10; request++)
            await PostAsync(world, "/limits/ann", "one");

        (await PostAsync(world, "/limits/ann", "one")).ShouldStartWith("429");
    }

    [Fact]
    public async Task Failures_ThatAnEndpointDoesNotCatch_HaveTheirStatus()
    {
        await using var world = await StartAsync();
        await world.Cluster.WaitForEntitiesAsync();
        world.Cluster.FailNextWrite(ShardStoreFailure.Full);

        (await world.Cluster.CreateClient().PostAsync("/carts/a/x", null)).StatusCode.ShouldBe(HttpStatusCode.InsufficientStorage);
        (await PostAsync(world, $"/carts/{new string('k', 1025)}/x", "")).ShouldStartWith("413");
    }

    private static Task<World> StartAsync(Action<EntityOptions>? options = null) =>
        World.StartAsync(options: options, more: services => services.AddSingleton<IStartupFilter, Endpoints>());

    private static async Task<string> PostAsync(World world, string path, string key, string user = "ann")
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Headers = { { "Idempotency-Key", key }, { "User", user } } };
        using var response = await world.Cluster.CreateClient().SendAsync(request);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}".ReplaceLineEndings(" ");
    }

    private sealed class Endpoints : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
        {
            next(app.Use((context, inner) =>
            {
                context.User = new(new ClaimsIdentity([new("sub", $"{context.Request.Headers["User"]}")], "test"));
                var script = context.RequestServices.GetRequiredService<Script>();
                context.RequestAborted.Register(() => script.RunAsync("aborted", default));
                return inner(context);
            }));
            app.UseEndpoints(endpoints => endpoints.MapPost("/plain/{key}", async (string key, int amount, ShardStore store, Script script) =>
            {
                await script.RunAsync("begun", default);
                var sum = await store.UpdateAsync<int>(key, sum => sum + amount);
                await script.RunAsync("written", default);
                return Results.Ok(sum);
            }).RequireShard("key").WithIdempotencyKey());
        };
    }
}
