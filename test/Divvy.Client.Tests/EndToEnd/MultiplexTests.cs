using System.Diagnostics;
using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Client.Routing;
using Divvy.Client.Tunnels.Serving;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.Tests.EndToEnd;

/// <summary>A routed client that is not an instance, with <see cref="ShardRoutingOptions.Multiplex"/>.</summary>
[Trait("Category", "Slow")]
public sealed class MultiplexTests : IAsyncLifetime
{
    private const string Tunneled = $"{nameof(TunneledRequest)}`1";

    private LocalCluster cluster = null!;
    private ServiceProvider? caller;

    public async Task InitializeAsync() => cluster = await LocalCluster.StartAsync("counters", 12);

    public async Task DisposeAsync()
    {
        await (caller?.DisposeAsync() ?? default);
        await cluster.DisposeAsync();
    }

    [Fact]
    public async Task Send_WhileAnInstanceLeaves_UsesTunnelsAndLosesNothing()
    {
        var (leaving, staying) = (await StartAsync(), await StartAsync());
        await LocalCluster.SettledAsync([leaving, staying], 12);
        var client = await OpenAsync();
        var load = new CounterLoad(client);
        await Eventually.Until(() => load.Answered > 200, "the first responses");

        await leaving.StopAsync();

        var before = load.Answered;
        await Eventually.Until(() => load.Answered > before + 50, "more responses");
        (await load.StopAsync()).ShouldBeEmpty();
        await Eventually.Until(async () => await AskAsync(client, "way") == Tunneled, "a tunnel to the other instance");
    }

    [Fact]
    public async Task Send_ThroughATunnel_PassesLaterHandlersAndTheTrace()
    {
        await StartAsync();
        var client = await OpenAsync(builder => builder.AddHttpMessageHandler(() => new Login()));
        using var activity = new Activity("caller").Start();

        (await AskAsync(client, "headers")).ShouldBe($"secret {activity.Id}");
    }

    [Fact]
    public async Task Send_WithAndWithoutATunnel_FollowsNoRedirect()
    {
        await StartAsync();
        var client = await OpenAsync(builder => builder.ConfigurePrimaryHttpMessageHandler(() => new SocketsHttpHandler()));

        foreach (var path in new[] { "moved", "moved%20away" })
        {
            using var response = await client.SendAsync(new HttpRequestMessage(HttpMethod.Get, $"http://shards/go/{path}").SetShardKey("a"));
            response.StatusCode.ShouldBe(HttpStatusCode.Found);
        }
    }

    [Fact]
    public async Task Send_ToAnotherHost_AsksItForNoTunnel()
    {
        await StartAsync();
        var client = await OpenAsync();
        await using var other = TestApplication.CreateBuilder().Build();
        var requests = 0;
        other.Run(http => http.Response.WriteAsync($"{Interlocked.Increment(ref requests)}"));
        await other.StartAsync();

        for (var sent = 1; sent <= 50; sent++)
            (await client.GetStringAsync(other.Urls.First())).ShouldBe($"{sent}");
    }

    [Fact]
    public void Create_PrimaryHandlerDecompresses_SaysThatItCannot() =>
        Should.Throw<InvalidOperationException>(() => Create(builder => builder.ConfigurePrimaryHttpMessageHandler(
            () => new SocketsHttpHandler { AutomaticDecompression = DecompressionMethods.All }))).Message.ShouldContain("decompression");

    [Fact]
    public async Task Send_HandlerMadeByHand_NamesTheRegistration()
    {
        Create(null);
        using var client = new HttpClient(new ShardRoutingHandler(caller!.GetRequiredService<ShardRouter>(), new() { Multiplex = true }));

        (await Should.ThrowAsync<InvalidOperationException>(AskAsync(client, "way"))).Message.ShouldContain("AddShardRouting");
    }

    private static async Task<string> AskAsync(HttpClient client, string what)
    {
        using var response = await client.SendAsync(new HttpRequestMessage(HttpMethod.Get, $"http://shards/{what}").SetShardKey("a"));
        return await response.Content.ReadAsStringAsync();
    }

    private Task<WebApplication> StartAsync()
    {
        var builder = TestApplication.CreateBuilder();
        builder.Services.AddShardHost<CounterHandler>("counters", host =>
            (host.Servers, host.InstanceId, host.AcceptOlderPeers) = ([cluster.Address], $"{Guid.NewGuid():N}", false));
        return cluster.RunAsync(builder, app =>
        {
            app.MapGet("/way", (HttpContext http) => http.Features.GetType().Name);
            app.MapGet("/headers", (HttpRequest request) => $"{request.Headers.Authorization} {request.Headers.TraceParent}");
            app.MapGet("/go/{place}", () => Results.Redirect("/way"));
            app.MapPost("/count/{key}", (string key, Shard shard, CounterHandler counters) => counters.Increment(shard.Id, key))
                .RequireShard("key");
        });
    }

    private HttpClient Create(Action<IHttpClientBuilder>? configure)
    {
        var services = new ServiceCollection();
        services.AddShardRouter("counters", router => router.Servers = [cluster.Address]);
        var builder = services.AddHttpClient("counters").AddShardRouting(configure: routing => routing.Multiplex = true);
        configure?.Invoke(builder);
        return (caller = services.BuildServiceProvider()).GetRequiredService<IHttpClientFactory>().CreateClient("counters");
    }

    private async Task<HttpClient> OpenAsync(Action<IHttpClientBuilder>? configure = null)
    {
        var client = Create(configure);
        caller!.GetRequiredService<ShardRouter>().Start();
        await Eventually.Until(async () => await AskAsync(client, "way") == Tunneled, "a tunnel");
        return client;
    }

    private sealed class Login : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.Headers.Authorization = new("secret");
            return base.SendAsync(request, cancellationToken);
        }
    }
}
