using Divvy.Client.Connections;
using Divvy.Client.Routing;
using Divvy.Client.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Hosting;

/// <summary>The router by which a host forwards requests. It is the application's own for this namespace, if
/// <c>AddShardRouter</c> has added one. It starts only if an endpoint requires a shard. Thread-safe.</summary>
internal sealed class HostRouting : IAsyncDisposable
{
    private readonly ShardRouter? own;
    private int started;

    public HostRouting(IServiceProvider services, ShardHostOptions options)
    {
        if (services.GetKeyedService<ShardRouter>(options.Namespace) is { } shared)
        {
            Router = shared;
            return;
        }
        var settings = new ShardRouterOptions
        {
            Namespace = options.Namespace,
            Servers = options.Servers,
            ReconnectMin = options.ReconnectMin,
            ReconnectMax = options.ReconnectMax,
        };
        Router = own = new ShardRouter(
            settings, services.GetRequiredService<ServerChannelCache>().Get(options.Servers, options.Credentials),
            logger: services.GetService<ILogger<ShardRouter>>()?.Escaped())
        {
            Probe = services.GetService<TestEnvironment>()?.Probe ?? PortProbe.ConnectAsync,
            Proxies = ProxyLog.For<ShardRouter>(services),
        };
        own.LocalInstance = new(options.InstanceId);
    }

    /// <summary>For hosts that are wired by hand.</summary>
    public HostRouting(ShardRouter router) => Router = router;

    public ShardRouter Router { get; }

    /// <summary>Begins to follow the table, once; the application starts its own router itself.</summary>
    public void Start()
    {
        if (Interlocked.Exchange(ref started, 1) == 0)
            own?.Start();
    }

    public ValueTask DisposeAsync() => own?.DisposeAsync() ?? ValueTask.CompletedTask;
}
