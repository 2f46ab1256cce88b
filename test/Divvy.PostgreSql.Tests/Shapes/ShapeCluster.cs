using Divvy.Client.Etcd;
using Divvy.Client.Hosting;
using Divvy.Client.Servers;
using Divvy.Client.Shapes;
using Divvy.Client.Storage;
using Divvy.Coordination;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Divvy.PostgreSql.Tests.Shapes;

/// <summary>A server whose calls about shapes a test can disturb, and instances of any build.</summary>
internal sealed class ShapeCluster() : LocalCluster(Space)
{
    public const string Space = "game";

    private readonly RpcServices services = new();

    public CollectedLog Log { get; } = new(LogLevel.Warning, typeof(ShardStore).FullName!);

    public CoordinationServer Coordination { get; private set; } = null!;

    public IEtcdClient Etcd { get; private set; } = null!;

    /// <summary>The store of instances that start from now on.</summary>
    public Action<ShardStoreOptions>? ConfigureStore { get; set; }

    public bool IsFull { get; set; }

    /// <summary>Runs around each call about shapes.</summary>
    public Func<SyncShapesRequest, Func<Task<SyncShapesResponse>>, Task<SyncShapesResponse>> Intercept { get; set; } = (_, next) => next();

    public static async Task<ShapeCluster> StartAsync(Action<ShardStoreOptions>? store = null, IEtcdClient? etcd = null)
    {
        var cluster = new ShapeCluster { ConfigureStore = store };
        await cluster.StartOwnServerAsync(etcd);
        return cluster;
    }

    public static OpenShards ShardsOf(WebApplication app) => app.Services.GetRequiredKeyedService<OpenShards>(Space);

    public static Task DecidedAsync(WebApplication app) => Eventually.Until(() => ShardsOf(app).ShapeGuard!.HasVerdict, "a verdict");

    public Task<WebApplication> StartAsync(string id, StoredPlace[] build, string forwardTimeout = "00:00:30")
    {
        var builder = TestApplication.CreateBuilder();
        builder.Logging.AddProvider(Log);
        builder.Configuration["Divvy:Servers"] = $"{Address}";
        builder.Configuration["Divvy:InstanceId"] = id;
        builder.Configuration["Divvy:DrainLinger"] = "00:00:00";
        builder.Configuration["Divvy:ForwardTimeout"] = forwardTimeout;
        builder.Services.AddShardStore(Space, ConfigureStore).AddHealthChecks().AddShardHost(failureStatus: HealthStatus.Unhealthy);
        builder.Services.AddSingleton(_ => new ServerChannelCache().With(Address, new ServerChannels([new InProcessChannel(services)])));
        return RunAsync(builder, app =>
        {
            ShardsOf(app).Shapes.Declare(() => build);
            Scores.Map(app);
        });
    }

    /// <summary>Starts the only instance, and waits until it has both shards.</summary>
    public async Task<WebApplication> ServeAsync(string id, StoredPlace[] build)
    {
        var app = await StartAsync(id, build);
        await SettledAsync([app], 2);
        return app;
    }

    public Task StopAsync(WebApplication app) => EndInstanceAsync(app, isKilled: false);

    private async Task StartOwnServerAsync(IEtcdClient? etcd)
    {
        Etcd = etcd ?? StartStore(new());
        var options = new CoordinationOptions { ServerId = "server-1", HasRoomForValues = () => new(!IsFull) };
        Coordination = Own(new CoordinationServer(options, Etcd));
        var real = new RpcServices();
        Coordination.MapTo(real);
        var direct = Own(new InProcessChannel(real));
        foreach (var (_, handler) in real.Handlers.Where(entry => entry.Key != ValueMethods.SyncShapes.Path))
            services.Add(handler);
        services.Unary(
            ValueMethods.SyncShapes,
            async (request, _) => await Intercept(request, () => direct.UnaryAsync(ValueMethods.SyncShapes, request).AsTask()));
        await Coordination.StartAsync();
        await Coordination.EnsureNamespaceAsync(Space, new() { Shards = 2 });
    }
}
