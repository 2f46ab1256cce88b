using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using Divvy.Client.Registration;
using Divvy.Client.Routing;
using Divvy.Client.Tests.Hosting;
using Divvy.Client.Tests.Servers;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Client.Tests.Endpoints;

/// <summary>One instance with an endpoint that requires a shard, on virtual time. The test plays the servers and the other
/// instances.</summary>
internal sealed class EndpointFixture : IAsyncDisposable
{
    private readonly WebApplication app;
    private readonly ShardRouter router;

    private EndpointFixture(WebApplication app, HostFixture hosting, ShardRouter router)
    {
        (this.app, Hosting, this.router) = (app, hosting, router);
        Client = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
    }

    public HostFixture Hosting { get; }

    public HttpClient Client { get; }

    /// <param name="peers">What other instances answer.</param>
    /// <param name="configure">The host's options.</param>
    /// <param name="use">What comes before the endpoints.</param>
    public static async Task<EndpointFixture> StartAsync(
        HttpMessageHandler? peers = null, Action<ShardHostOptions>? configure = null, Action<WebApplication>? use = null)
    {
        var hosting = new HostFixture(configure: options =>
        {
            options.PeerHandler = peers;
            configure?.Invoke(options);
        });
        var router = new ShardRouter(
            new ShardRouterOptions { Namespace = "orders", Servers = [new Uri("http://127.0.0.1:1")] }, hosting.Channels,
            hosting.Time);
        var builder = TestApplication.CreateBuilder();
        builder.Services.AddSingleton(hosting.Host);
        builder.Services.AddShardEndpoints(_ => new HostRouting(router));
        var app = builder.Build();
        use?.Invoke(app);
        app.MapPost("/orders/{order}", (Shard shard) => $"here {shard.Key}").RequireShard("order");
        app.MapGet("/orders/{order}/until-told", async (Shard shard, HttpContext context) =>
        {
            await context.Response.Body.FlushAsync();
            await Task.Delay(Timeout.InfiniteTimeSpan, shard.Leaving).ContinueWith(_ => { }, TaskScheduler.Default);
            await context.Response.WriteAsync("told");
        }).RequireShard("order");
        await app.StartAsync();
        router.Start();
        return new EndpointFixture(app, hosting, router);
    }

    /// <summary>Tells the instance where the only shard is; null: it has no owner.</summary>
    public async Task<FakeRoutingStream> RouteAsync(string? address, long revision = 5)
    {
        var stream = await Hosting.Server.NextRoutingAsync();
        await stream.SendSnapshotAsync(10, Wire.Route("s1", revision, address));
        await Eventually.Within(router.WaitForTableAsync(), "a table");
        return stream;
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await router.DisposeAsync();
        await Hosting.DisposeAsync();
        await app.DisposeAsync();
    }
}
