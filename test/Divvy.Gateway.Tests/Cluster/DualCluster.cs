using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using Divvy.Client.Routing;
using Divvy.Rpc.Listening;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Yarp.ReverseProxy.Forwarder;

namespace Divvy.Gateway.Tests.Cluster;

/// <summary>One instance behind a gateway that supports HTTP/1.1 and HTTP/2, and whose clock the test advances.</summary>
internal sealed class DualCluster() : LocalCluster(Space)
{
    private const string Space = "dual";

    public ManualTimeProvider Time { get; } = new();

    public ShardGatewayOptions Options { get; } = new() { Cache = CacheMode.Off };

    public HttpProtocols OwnerProtocols { get; init; } = HttpProtocols.Http1AndHttp2;

    public Action<KestrelServerOptions> GatewayServer { get; init; } = _ => { };

    /// <summary>Serves <c>/unwatched</c> before the host sees it, so that the host neither marks nor ends the response.
    /// </summary>
    public RequestDelegate Unwatched { get; init; } = _ => Task.CompletedTask;

    public HttpClient Http { get; private set; } = null!;

    public WebApplication Gateway { get; private set; } = null!;

    public WebApplication Owner { get; private set; } = null!;

    /// <param name="handler">Serves <c>/KEY</c>.</param>
    public async Task StartAsync(RequestDelegate handler)
    {
        await StartServerAsync();
        await CreateNamespaceAsync(1);
        Owner = await StartInstanceAsync("owner", handler, Unwatched);

        var builder = TestApplication.CreateBuilder();
        builder.WebHost.ListenDual(new IPEndPoint(IPAddress.Loopback, 0)).ConfigureKestrel(GatewayServer);
        builder.Services.AddShardGateway(Space, configureRouter: router => router.Servers = [Address]);
        builder.Services.AddKeyedSingleton(Space, (provider, _) => new ShardGateway(
            provider.GetRequiredKeyedService<ShardRouter>(Space), Options, provider.GetRequiredService<IHttpForwarder>(), Time));
        Gateway = await RunAsync(builder, app => app.MapShardGateway("/{key}", ShardKey.Route("key")));
        var router = Gateway.Services.GetRequiredService<ShardRouter>();
        await Eventually.Until(() => router.Find("k") is { Address: not null, IsActivating: false }, "an owner");
        Http = Own(new HttpClient { BaseAddress = new Uri(Gateway.Urls.First()), Timeout = Eventually.Patience });
        // On a busy machine, the first connection can time out, and its retry waits for the clock.
        await Eventually.Until(WarmUpAsync, "a response through the gateway");
    }

    /// <summary>Starts an instance that forwards to the owner, and returns its address.</summary>
    public async Task<string> StartForwarderAsync() =>
        (await StartInstanceAsync("other", _ => Task.CompletedTask, unwatched: null)).Urls.First();

    /// <summary>Returns when the response's headers have arrived. Without an address, it goes to the gateway.</summary>
    public Task<HttpResponseMessage> SendAsync(string key, int version, HttpContent? body = null, string address = "") => Http.SendAsync(
        new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, $"{address}/{key}")
        {
            Version = version == 2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = body,
        },
        HttpCompletionOption.ResponseHeadersRead);

    private Task<WebApplication> StartInstanceAsync(string id, RequestDelegate handler, RequestDelegate? unwatched)
    {
        var endPoint = new IPEndPoint(IPAddress.Loopback, FreePort.Probe());
        var builder = TestInstance.CreateBuilder<NoState>(Space, id, Address, options => options.Address = new($"http://{endPoint}"));
        if (OwnerProtocols == HttpProtocols.Http1AndHttp2)
            builder.WebHost.ListenDual(endPoint);
        else
            builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(endPoint, port => port.Protocols = OwnerProtocols));
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MinRequestBodyDataRate = null);
        return RunAsync(builder, app =>
        {
            app.UseWebSockets();
            app.UseExceptionHandler(new ExceptionHandlerOptions
            {
                StatusCodeSelector = failure => (int?)(failure as HttpRequestException)?.StatusCode ?? 500,
                ExceptionHandler = _ => Task.CompletedTask,
            });
            app.Map("/{key}", handler).RequireShard("key");
            app.MapPost("/warm", () => "");
            if (unwatched is not null)
                app.Map("/unwatched", unwatched);
        });
    }

    private async Task<bool> WarmUpAsync()
    {
        var sent = SendAsync("warm", 2, new StringContent(""));
        while (await Task.WhenAny(sent, Task.Delay(100)) != sent)
            Time.Advance(TimeSpan.FromMilliseconds(100));
        using var response = await sent;
        return response.IsSuccessStatusCode;
    }

    private sealed class NoState : IShardHandler;
}
