using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Routing;
using Divvy.Coordination.History.Views;
using Divvy.TestKit;
using Divvy.WebConsole.Tests.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.WebConsole.Tests.History;

/// <summary>What the SDK and the gateway count, as it arrives at real servers.</summary>
[Trait("Category", "Slow")]
public sealed class CountingTests : IAsyncLifetime
{
    private readonly TaskCompletionSource hanging = new();
    private TestCluster cluster = null!;

    public async Task InitializeAsync()
    {
        cluster = await TestCluster.StartAsync();
        await cluster.SendAsync("namespaces", new { name = "game", shards = 1 });
    }

    public async Task DisposeAsync() => await cluster.DisposeAsync();

    [Fact]
    public async Task Requests_AtAnOwner_AreErrorsOnlyIfTheServiceFailed()
    {
        var owner = await StartOwnerAsync();
        using var http = new HttpClient { BaseAddress = new Uri(owner.Urls.First()) };
        foreach (var path in new[] { "200", "404", "503", "throw", "mapped", "grpc-5", "grpc-13" })
            (await http.GetAsync($"{path}?key=ann")).Dispose();
        await CountAsync("instance=a", requests: 7, errors: 3);

        var remote = await cluster.RunAsync(services => Route(services).AddShardCalls("game"));
        foreach (var caller in new[] { owner, remote }.Select(app => app.Services.GetRequiredService<ShardCaller>()))
        {
            (await caller.CallAsync<Ask, int>("ann", new("ok"))).ShouldBe(1);
            await Should.ThrowAsync<ShardCallException>(caller.CallAsync<Ask, int>("ann", new("throw")).AsTask());
            await Should.ThrowAsync<ShardCallException<NoCredit>>(caller.CallAsync<Ask, int>("ann", new("declared")).AsTask());
        }
        await CountAsync("shard=0", requests: 13, errors: 5);
        await CountAsync("", requests: 13, errors: 5);
    }

    [Fact]
    public async Task Requests_ThatReachNoOwner_AreCountedOnceByEachKindOfCaller()
    {
        var deadline = TimeSpan.FromMilliseconds(300);
        var owner = await StartOwnerAsync();
        var caller = await cluster.RunAsync(services => Route(services).AddShardCalls("game", calls => calls.Deadline = deadline));
        var gateway = await cluster.AddGatewayAsync("game", deadline: deadline);
        var router = caller.Services.GetRequiredService<ShardRouter>();
        await Task.WhenAll(router.WaitForTableAsync(), gateway.Services.GetRequiredService<ShardRouter>().WaitForTableAsync());
        await cluster.EndInstanceAsync(owner, isKilled: true);

        await Should.ThrowAsync<ShardCallException>(caller.Services.GetRequiredService<ShardCaller>().CallAsync<Ask, int>("ann", new("ok")).AsTask());
        await CountAsync("shard=0", unanswered: 1);
        using var routed = new HttpClient(new ShardRoutingHandler(router, new() { Deadline = deadline }) { InnerHandler = new SocketsHttpHandler() });
        await Should.ThrowAsync<ShardDeadlineException>(routed.SendAsync(new HttpRequestMessage(HttpMethod.Get, "http://shards/200").SetShardKey("ann")));
        await CountAsync("shard=0", unanswered: 2);
        using var http = new HttpClient();
        ((int)(await http.GetAsync($"{gateway.Urls.First()}/?key=ann")).StatusCode).ShouldBeInRange(502, 504);
        await CountAsync("", unanswered: 3);
        await cluster.SeeAsync("history", "No response 3 .*At the gateways");
    }

    [Fact]
    public async Task Request_WhoseCallerTimesOut_IsUnansweredAndNoError()
    {
        var owner = await StartOwnerAsync();
        using var http = new HttpClient { BaseAddress = new Uri(owner.Urls.First()) };
        using var timeout = new CancellationTokenSource();
        var request = http.GetAsync("hang?key=ann", timeout.Token);
        await hanging.Task.Within("the request");
        timeout.CancelAfter(TimeSpan.FromSeconds(1.2));
        await Should.ThrowAsync<OperationCanceledException>(request);
        await CountAsync("shard=0", requests: 1, unanswered: 1);
    }

    [Fact]
    public async Task Reports_WithAnExternalStore_ReachEveryServer()
    {
        await cluster.AddServerAsync();
        await cluster.AddServerAsync();
        var owner = await StartOwnerAsync(1, 2);
        using var http = new HttpClient { BaseAddress = new Uri(owner.Urls.First()) };
        (await http.GetAsync("503?key=ann")).Dispose();
        foreach (var server in new[] { 1, 2 })
        {
            cluster.Watched = server;
            await CountAsync("", requests: 1, errors: 1);
        }
    }

    [Theory]
    [InlineData("traffic?seconds=0", "it must be 1 to 86400")]
    [InlineData("traffic?seconds=1h", "is not a number")]
    [InlineData("traffic?shard=0&instance=a", "not both")]
    public async Task Traffic_InvalidQuery_NamesTheCause(string path, string cause)
    {
        using var response = await cluster.Api.GetAsync($"namespaces/game/{path}");
        response.StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        (await response.Content.ReadAsStringAsync()).ShouldContain(cause);
    }

    private static IResult Respond(string what, HttpResponse response)
    {
        if (!what.StartsWith("grpc-"))
            return what is "throw" or "mapped" ? throw new IOException(what) : Results.StatusCode(int.Parse(what));
        (response.ContentType, response.Headers["grpc-status"]) = ("application/grpc", what[5..]);
        return Results.Empty;
    }

    private IServiceCollection Route(IServiceCollection services) => services.AddShardRouter(
        "game", router => (router.Servers, router.Credentials.Token) = ([cluster.AddressOf(0)], TestCluster.Router));

    private async Task<WebApplication> StartOwnerAsync(params int[] servers)
    {
        var owner = await cluster.RunAsync(
            services =>
            {
                services.AddShardHost<Handler>("game", options =>
                {
                    (options.InstanceId, options.Credentials.Token) = ("a", TestCluster.Admin);
                    options.Servers = [.. servers.DefaultIfEmpty().Select(cluster.AddressOf)];
                });
                services.AddShardCallHandler<Handler>().AddShardCalls("game");
            },
            app =>
            {
                app.UseExceptionHandler(new ExceptionHandlerOptions
                {
                    StatusCodeSelector = failure => failure.Message == "mapped" ? 409 : 500,
                    ExceptionHandler = _ => Task.CompletedTask,
                });
                app.MapGet("/hang", (CancellationToken aborted) =>
                {
                    hanging.SetResult();
                    return Task.Delay(Timeout.Infinite, aborted);
                }).RequireShard(ShardKey.Query("key"));
                app.MapGet("/{what}", Respond).RequireShard(ShardKey.Query("key"));
            });
        await cluster.SettleAsync("game", "a=1");
        return owner;
    }

    private Task CountAsync(string query, long requests = 0, long errors = 0, long unanswered = 0) => Eventually.HoldsAsync(async () =>
    {
        var points = await cluster.GetAsync<TrafficView[]>($"http://127.0.0.1:{cluster.Port}/api/v1/namespaces/game/traffic?{query}");
        (points.Sum(one => one.Requests), points.Sum(one => one.Errors), points.Sum(one => one.Unanswered)).ShouldBe((requests, errors, unanswered));
    });

    [ShardCallError<NoCredit>]
    public sealed record Ask(string What);

    public sealed record NoCredit(int Missing);

    private sealed class Handler : IShardHandler, IShardCallHandler<Ask, int>
    {
        public ValueTask<int> HandleAsync(Shard shard, Ask request, CancellationToken cancellationToken) => request.What switch
        {
            "throw" => throw new IOException("broken"),
            "declared" => throw new ShardCallException<NoCredit>(new(1)),
            _ => new(1),
        };
    }
}
