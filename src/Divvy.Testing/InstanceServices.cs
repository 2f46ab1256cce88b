using Divvy.Client.Calls;
using Divvy.Client.Hosting;
using Divvy.Client.Routing;
using Divvy.Client.Servers;
using Divvy.Client.Storage;
using Divvy.Node;
using Divvy.Rpc;
using Divvy.Server;
using Divvy.Testing.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;

namespace Divvy.Testing;

/// <summary>Redirects an application's hosts, routers and callers to a test cluster, whatever its settings say.
/// </summary>
internal static class InstanceServices
{
    private static readonly Uri serverAddress = InMemoryNetwork.AddressOf("server");

    /// <summary>Replaces the way to the servers, and the application's own node or server.</summary>
    public static void UseServer(this IServiceCollection services, string name, IRpcChannel channel)
    {
        if (services.FirstOrDefault(service => service.ImplementationType == typeof(ShardServerService)) is { } own)
            services.Remove(own);
        services.AddSingleton<INodeRuntime>(new InMemoryNode(name, channel));
        services.RemoveAll<ServerChannelCache>()
            .AddSingleton(_ => new ServerChannelCache().With(serverAddress, new ServerChannels([channel])));
        // A test may kill instances in the same method again and again, and could not survive a real crash. This comes
        // first, so that a setting overrides it.
        var unwatched = new ConfigureNamedOptions<ShardHostOptions>(
            Options.DefaultName, host => host.CrashWatch = TimeSpan.Zero);
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<ShardHostOptions>>(unwatched));
        services.PostConfigureAll<ShardRouterOptions>(
            router => (router.Servers, router.Credentials) = ([serverAddress], new()));
        services.PostConfigureAll<ShardHostOptions>(host =>
        {
            (host.Servers, host.Credentials) = ([serverAddress], new());
            (host.InstanceId, host.Address, host.DrainLinger) = (name, InMemoryNetwork.AddressOf(name), TimeSpan.Zero);
        });
    }

    public static void ReplaceDatabase(this IServiceCollection services, IStateEngine engine) =>
        services.PostConfigureAll<ShardStoreOptions>(store =>
        {
            if (store.Engine is not null || store.HasConnectionString)
                store.Engine = _ => engine;
        });

    /// <summary>Replaces the way to the other instances.</summary>
    public static void UseNetwork(
        this IServiceCollection services, InMemoryNetwork network, InMemoryMachine machine, HttpMessageHandler peers)
    {
        services.AddSingleton(new TestEnvironment(network.ProbeAsync));
        services.PostConfigureAll<ShardHostOptions>(host => host.PeerHandler = peers);
        services.PostConfigureAll<ShardCallOptions>(calls => calls.HttpHandler = peers);
        services.AddSingleton<IHttpMessageHandlerBuilderFilter>(
            new RoutedClientFilter(() => network.CreateHandler(machine)));
    }
}
