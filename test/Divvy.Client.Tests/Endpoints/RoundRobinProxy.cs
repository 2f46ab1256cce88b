using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Yarp.ReverseProxy.Forwarder;

namespace Divvy.Client.Tests.Endpoints;

/// <summary>A plain load balancer: each request goes to the next address, whatever it is about, and is never sent
/// twice.</summary>
internal sealed class RoundRobinProxy : IAsyncDisposable
{
    private readonly HttpMessageInvoker peers = new(
        new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, UseCookies = false });

    private readonly WebApplication app;
    private string[] addresses;
    private uint next;

    private RoundRobinProxy(WebApplication app, IEnumerable<string> addresses)
    {
        this.app = app;
        this.addresses = [.. addresses];
    }

    public string Address => app.Urls.Single();

    public static async Task<RoundRobinProxy> StartAsync(IEnumerable<string> addresses)
    {
        var builder = TestApplication.CreateBuilder();
        builder.Services.AddHttpForwarder();
        var app = builder.Build();
        var proxy = new RoundRobinProxy(app, addresses);
        var forwarder = app.Services.GetRequiredService<IHttpForwarder>();
        app.Run(async context => await forwarder.SendAsync(context, proxy.Next(), proxy.peers));
        await app.StartAsync();
        return proxy;
    }

    public void Add(string address) => addresses = [.. addresses, address];

    /// <summary>As an orchestrator does before it stops an instance.</summary>
    public void Remove(string address) => addresses = [.. addresses.Where(known => known != address)];

    public async ValueTask DisposeAsync()
    {
        await app.DisposeAsync();
        peers.Dispose();
    }

    private string Next()
    {
        var targets = Volatile.Read(ref addresses);
        return targets[Interlocked.Increment(ref next) % targets.Length];
    }
}
