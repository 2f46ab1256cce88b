using System.Net;
using Divvy.Client.Etcd;
using Divvy.Client.Hosting;
using Divvy.Client.Routing;
using Divvy.Client.Servers;
using Divvy.Coordination;
using Divvy.Coordination.Layout;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Rpc.Listening;
using Divvy.Rpc.Server;
using Divvy.Store;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.TestKit.Clusters;

/// <summary>Starts a server, instances and routers in this process, and disposes of them in reverse order. A fixture
/// derives from it and adds its application.</summary>
/// <param name="space">The namespace.</param>
public class LocalCluster(string space) : DisposableGroup
{
    private readonly List<WebApplication> instances = [];

    /// <summary>Where the server listens. A fixture that starts a server of its own sets it.</summary>
    public Uri Address { get; protected set; } = new("http://127.0.0.1:1");

    public CoordinationServer Server { get; private set; } = null!;

    public IEtcdClient Store { get; private set; } = null!;

    public ServerChannels Channels { get; private set; } = null!;

    public IReadOnlyList<WebApplication> Instances => instances;

    /// <summary>A server on a port, with a namespace and no instance.</summary>
    public static async Task<LocalCluster> StartAsync(string space, int shards)
    {
        var cluster = new LocalCluster(space);
        await cluster.StartServerAsync();
        await cluster.CreateNamespaceAsync(shards);
        return cluster;
    }

    /// <param name="listens">False: it has no port, and only <see cref="Channels"/> reach it.</param>
    /// <param name="store">Null: a new embedded store.</param>
    public async Task StartServerAsync(bool listens = true, IEtcdClient? store = null)
    {
        Store = store ?? StartStore(new EmbeddedStoreOptions());
        Server = new CoordinationServer(new CoordinationOptions { ServerId = "server-1" }, Store);
        var services = new RpcServices();
        Server.MapTo(services);
        if (listens)
        {
            var builder = TestApplication.CreateBuilder();
            builder.WebHost.ListenDual(new IPEndPoint(IPAddress.Loopback, 0));
            Address = new Uri((await RunAsync(builder, front => front.UseRpc(services))).Urls.First());
        }
        await Own(Server).StartAsync();
        Channels = Own(listens ? ServerChannels.Connect([Address]) : new ServerChannels([new InProcessChannel(services)]));
    }

    public IEtcdClient StartStore(EmbeddedStoreOptions options)
    {
        var services = new RpcServices();
        Own(new EmbeddedStore(options)).MapTo(services);
        return Own(EtcdClient.InProcess(new InProcessChannel(services)));
    }

    public Task CreateNamespaceAsync(int shards) => Server.EnsureNamespaceAsync(space, new NamespaceConfig { Shards = shards });

    public ShardRouter StartRouter()
    {
        var router = Own(new ShardRouter(new ShardRouterOptions { Namespace = space, Servers = [Address] }, Channels));
        router.Start();
        return router;
    }

    /// <summary>Builds and starts an application. If it hosts shards, it is one of the <see cref="Instances"/>.</summary>
    public async Task<WebApplication> RunAsync(WebApplicationBuilder builder, Action<WebApplication>? map = null)
    {
        var app = Own(builder.Build());
        map?.Invoke(app);
        await app.StartAsync();
        return app.Services.GetService<ShardHost>() is null ? app : AddInstance(app);
    }

    /// <summary>Takes over an instance that has started.</summary>
    public WebApplication AddInstance(WebApplication instance)
    {
        instances.Add(instance);
        return Parts.Contains(instance) ? instance : Own(instance);
    }

    /// <summary>Stops an instance gracefully, or as a crash does.</summary>
    public async Task EndInstanceAsync(WebApplication instance, bool isKilled)
    {
        instances.Remove(instance);
        Parts.Remove(instance);
        if (isKilled)
            instance.GetHost().Kill();
        else
            await instance.StopAsync();
        await instance.DisposeAsync();
    }

    /// <summary>Waits until these instances share so many shards evenly.</summary>
    public static Task SettledAsync(IReadOnlyCollection<WebApplication> among, int shards) =>
        Eventually.Until(() => among.All(app => app.CountOwned() == shards / among.Count), "an owner of every shard");

    public override ValueTask DisposeAsync()
    {
        instances.ForEach(instance => instance.GetHost().Kill());
        return base.DisposeAsync();
    }
}
