using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using Divvy.Client.Tests.Hosting;
using Divvy.Rpc.Listening;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Tests.AspNetCore;

/// <summary>A service on a real port behind the middleware, its host on virtual time with servers that the test plays.
/// </summary>
internal sealed class ServiceFixture : IAsyncDisposable
{
    private readonly WebApplication app;
    private readonly CollectedLog log;

    private ServiceFixture(WebApplication app, HostFixture hosting, CollectedLog log)
    {
        this.app = app;
        this.log = log;
        Hosting = hosting;
        Client = new HttpClient { BaseAddress = new Uri(app.Urls.First()) };
    }

    public HostFixture Hosting { get; }

    public ShardHost Host => Hosting.Host;

    public HttpClient Client { get; }

    /// <summary>The warnings so far.</summary>
    public IReadOnlyCollection<string> Log => log.Lines;

    public string Address => Client.BaseAddress!.ToString().TrimEnd('/');

    /// <summary>What <c>/work</c> does.</summary>
    public Func<HttpContext, Task> Work { get; set; } = context => context.Response.WriteAsync("done");

    public static async Task<ServiceFixture> StartAsync(Action<ShardHostOptions>? configure = null, bool speaksHttp2 = false)
    {
        var hosting = new HostFixture(configure: configure);
        var builder = TestApplication.CreateBuilder();
        var log = new CollectedLog(LogLevel.Warning);
        builder.Logging.AddProvider(log);
        if (speaksHttp2)
            builder.WebHost.ListenDual(new IPEndPoint(IPAddress.Loopback, 0));
        var app = builder.Build();
        ServiceFixture? fixture = null;
        app.UseRouting();
        app.UseShardHost(hosting.Host, options =>
            options.KeySelector = context => context.GetRouteValue("key") as string);
        app.MapGet("/generation/{key}", (HttpContext context) => context.GetShard().Generation.Value);
        app.MapGet("/work", (HttpContext context) => fixture!.Work(context));
        app.MapPost("/echo", (HttpContext context) => context.Request.Body.CopyToAsync(context.Response.Body));
        app.MapGet("/free", () => "free");
        await app.StartAsync();
        return fixture = new ServiceFixture(app, hosting, log);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await Hosting.DisposeAsync();
        await app.DisposeAsync();
    }
}
