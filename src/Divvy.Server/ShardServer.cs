using System.Net;
using System.Net.Sockets;
using Divvy.Access;
using Divvy.Access.Audit;
using Divvy.Client.Etcd;
using Divvy.Coordination;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Layout;
using Divvy.Core.Identity;
using Divvy.Ownership.Control;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Divvy.Rpc.Listening;
using Divvy.Rpc.Runtime;
using Divvy.Rpc.Server;
using Divvy.Server.Addresses;
using Divvy.Store;
using Divvy.Store.Front;
using Divvy.Store.Replication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Divvy.Server;

/// <summary>A Divvy server in this process. It runs coordination on the embedded store or an external etcd, and serves
/// HTTP/1.1 and gRPC on two ports.</summary>
public sealed class ShardServer : IAsyncDisposable
{
    /// <summary>The start of the log message that reports that the server is ready. Scripts wait for it.</summary>
    public const string ReadyPhrase = "Server is ready";

    /// <summary>How long requests in progress may take when the server stops.</summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(5);

    /// <summary>See <see cref="CoordinationOptions.CompactAfterBytes"/>: some ten thousand small writes.</summary>
    private const long CompactAfterBytes = 8 << 20;

    /// <summary>A request that is too large by no more than this is told so by the store, as in etcd.</summary>
    private const int RequestMarginBytes = 512 << 10;

    private readonly ShardServerOptions settings;

    /// <summary>Null: the server does not listen.</summary>
    private readonly WebApplication? application;
    private readonly OwnStore? own;
    private readonly InProcessChannel? gateway;
    private readonly EtcdClient client;
    private readonly CoordinationServer coordination;
    private readonly MetricsEndpoint? metrics;
    private readonly EtcdFront? front;
    private readonly IAsyncDisposable? console;
    private readonly ILogger logger;
    private IAsyncDisposable? metricsPort;

    private ShardServer(
        ShardServerOptions settings,
        WebApplication? application,
        OwnStore? own,
        AccessControl control,
        ILoggerFactory loggers)
    {
        (this.settings, this.application, this.own) = (settings, application, own);
        client = own is null
            ? ExternalEtcd.Connect(settings, loggers.CreateLogger<EtcdClient>().Escaped())
            : EtcdClient.InProcess(own.Channel, logger: loggers.CreateLogger<EtcdClient>().Escaped());
        var quota = own is null ? null : new ValueQuota(own.Store, client, own.ValueLimit);
        var options = ServerConsole.Inform(Options(settings), own?.Store) with
        {
            HasRoomForValues = quota is null ? null : quota.HasRoomAsync,
            HasReserveForValues = quota is null ? null : quota.HasReserve,
            // A store in memory is empty after each start, and a node's own instance never outlives it.
            HasDurableStore = own is null || (settings.NodeStore is null && settings.Store.DataDirectory is not null),
            WriteDirectly = own?.Store.CreateWriter(),
            ValueTables = own?.Store.CreateValueTables(),
            ReadOwnMember = own is null ? null : () => MemberReadings.Of(own, settings),
            ReadEtcdMetrics = (url, cancel) => MemberReadings.FetchMetricsAsync(url, settings.EtcdCredentials, cancel),
            MemberOf = settings.NodeStore is null ? null : name => ServerConsole.MemberOf(own!.Store, name),
            IsOnlyNode = settings.NodeStore is null ? null : () => own!.Store.Members.All.Count == 1,
            Warnings = () =>
            [
                .. OpenPorts.Find(settings, control.Anonymous, () => own!.Store.HasAuth, HasPeerSecret),
                .. settings.EmptySettings,
            ],
            ReadRoles = () => ServerAccess.ReportRoles(control),
            ReadScrapeAge = () => metrics?.ScrapeAge,
        };
        coordination = new CoordinationServer(options, client, TimeProvider.System, loggers);
        logger = loggers.CreateLogger<ShardServer>().Escaped();
        if (application is null)
            return;
        var services = new RpcServices();
        own?.Store.MapTo(services);
        Door = Guard(application, services, control, loggers);
        // Direct calls go past all middleware, and so past the door.
        var rpc = new RpcServerOptions
        {
            IsDirect = handler => !control.HasUsers && IsOfStore(handler),
            PortWithoutDirectCalls = settings.OperatorsPort,
        };
        rpc.MaxReceiveMessageSize =
            Math.Max(rpc.MaxReceiveMessageSize, settings.Store.MaxRequestBytes + RequestMarginBytes);
        application.UseRpc(services, rpc);
        metrics = new MetricsEndpoint(coordination.Meter, application);
        if (own is null)
        {
            application.MapGet(EtcdFront.MetricsPath, (RequestDelegate)metrics.AnswerAsync);
        }
        else
        {
            gateway = new InProcessChannel(services);
            front = own.Store.CreateFront(services, gateway);
            // Both have /health: clients of etcd find etcd's where they connect, and operators theirs.
            var etcdPorts = settings.AlsoListen.Append(settings.Listen).Select(address => address.Port).ToHashSet();
            application.UseWhen(
                http => !settings.HasHttp || http.Connection.LocalPort != settings.Http.Port
                    || http.Request.Path != "/health",
                etcd => etcd.UseEtcdFront(front, etcdPorts.Contains, metrics.AnswerAsync));
        }
        coordination.MapAdmin(application);
        console = ServerConsole.Map(application, coordination, Door, settings, (own?.Store, front));
    }

    /// <summary>Completes with the cause when the server cannot continue because the store's disk failed, or because
    /// its store has gone back and its generations were raised. In the latter case, start a new server.</summary>
    public Task<Exception> Failed =>
        field ??= own is null ? WaitForRestoreAsync() : Task.WhenAny(own.Store.Failed, WaitForRestoreAsync()).Unwrap();

    /// <summary>Null: the server does not listen.</summary>
    internal AccessDoor? Door { get; }

    internal WebApplication Application => application!;

    /// <summary>The parts of a server on the embedded store, for the node that it is in.</summary>
    internal (EmbeddedStore Store, CoordinationServer Coordination) Parts => (own!.Store, coordination);

    private bool HasPeerSecret => own?.RequiresPeerSecret == true;

    /// <summary>Opens the store, binds the ports, starts the background loops and creates the namespace if it is
    /// missing. The last step waits for as long as the store is unavailable.</summary>
    /// <exception cref="ShardServerException">A port is in use, a setting is invalid, the store cannot be opened, or
    /// etcd rejects the user.</exception>
    public static async Task<ShardServer> StartAsync(
        ShardServerOptions settings, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(settings);
        ShardServerOptionsValidator.Check(settings, loggers.CreateLogger<ShardServer>().Escaped());
        var host = await OpenAsync(settings, loggers, cancellationToken);
        try
        {
            await host.coordination.StartAsync(cancellationToken);
            await host.WaitForStoreAsync(cancellationToken);
            if (settings.Etcd is not null)
                await ExternalEtcd.CheckAccessAsync(host.client, settings, host.logger, cancellationToken);
            if (settings.Namespace is { } name)
            {
                var ensured = NamespaceDrift.EnsureAsync(
                    host.coordination, name, settings.NamespaceConfig, [], host.logger, cancellationToken);
                await host.WaitUnlessFailedAsync(ensured, cancellationToken);
                await ensured;
            }
            await host.WaitUnlessFailedAsync(
                host.coordination.Mirror.WaitUntilAsync(state => state.Revision != Revision.None, cancellationToken),
                cancellationToken);
            StartupHeap.Settle();
            host.logger.Ready(
                Options(settings).ServerId,
                string.Join(" and ", host.application?.Urls.Distinct() ?? []),
                (settings.HasHttp ? settings.Http : settings.Listen).ToString(),
                settings.Etcd?.ToString() ?? $"the embedded store ({settings.Store.DataDirectory ?? "in memory"})");
            return host;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    /// <summary>Has the controller's code compiled in the background. The earlier, the less a start waits.</summary>
    internal static void WarmUp() => ControllerWarmUp.Begin();

    /// <summary>Opens the store and binds the ports; starts no loop and waits for nobody.</summary>
    internal static async Task<ShardServer> OpenAsync(
        ShardServerOptions settings, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        Options(settings);
        WarmUp();
        if (settings.EtcdCredentials?.FindFault() is { } fault)
            throw new ShardServerException(ServerProblem.NotFound, fault);
        var control = ServerAccess.Load(settings.Access, loggers);
        var application = settings.Listens ? Build(settings, loggers) : null;
        var own = settings.Etcd is null ? await OwnStore.OpenAsync(settings, loggers, cancellationToken) : null;
        var host = new ShardServer(settings, application, own, control, loggers);
        try
        {
            if (settings.Listens)
                await host.ListenAsync(cancellationToken);
            return host;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs until it is cancelled, and starts a new server whenever its store was restored. It
    /// disposes this server and those after it.</summary>
    /// <exception cref="ShardServerException">The store has failed, or a new server cannot start.</exception>
    internal async Task RunAsync(ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        for (var server = this; ; server = await StartAsync(settings, loggers, cancellationToken))
        {
            await using var running = server;
            await running.Failed.WaitAsync(cancellationToken);
            if (!running.coordination.Mirror.Superseded.IsCompleted)
                running.ThrowIfFailed();
            logger.StartsAgain();
        }
    }

    /// <exception cref="ShardServerException">The store stopped because of a failure, or was restored.</exception>
    public void ThrowIfFailed()
    {
        if (coordination.Mirror.Superseded.IsCompleted)
            throw RestoredFailure();
        if (own?.Store.Failed is { IsCompletedSuccessfully: true, Result: MemberRejectedException rejected })
            throw own.Explain(rejected, settings.Store);
        if (own?.Store.Failed is { IsCompletedSuccessfully: true, Result: var failure })
        {
            throw new ShardServerException(
                ServerProblem.Disk,
                $"the store has stopped because its disk failed: {failure.Message} Nothing that was acknowledged is"
                    + " lost; fix the disk, then start the server again.",
                failure);
        }
    }

    /// <summary>Stops the server. Closes its streams (their sessions continue on other servers) and gives up
    /// leadership, then closes the store's streams and the ports. Requests in flight finish before their resources are
    /// released.</summary>
    public async ValueTask DisposeAsync()
    {
        logger.Stopping();
        await coordination.StopAsync();
        if (console is not null)
            await console.DisposeAsync();
        if (own is not null)
            await own.Store.DisposeAsync();
        if (application is not null)
            await application.StopAsync();
        if (metricsPort is not null)
            await metricsPort.DisposeAsync();
        metrics?.Dispose();
        Door?.Control.Dispose();
        await coordination.DisposeAsync();
        await client.DisposeAsync();
        if (gateway is not null)
            await gateway.DisposeAsync();
        if (own is not null)
            await own.DisposeAsync();
        if (application is not null)
            await application.DisposeAsync();
    }

    private static ShardServerException RestoredFailure() =>
        new(ServerProblem.NotFound, "the store was restored or replaced. Start the server again.");

    private async Task<Exception> WaitForRestoreAsync()
    {
        await coordination.Mirror.Superseded;
        return RestoredFailure();
    }

    /// <summary>Puts the door before everything, and binds the methods of instances and routers behind it.</summary>
    private AccessDoor Guard(WebApplication web, RpcServices services, AccessControl control, ILoggerFactory loggers)
    {
        var access = new ServerAccess(control, settings, own?.Store);
        var audit = new AuditLog(
            Options(settings).ServerId, coordination.Audit, TimeProvider.System,
            loggers.CreateLogger<AuditLog>().Escaped());
        var door = new AccessDoor(control, audit) { RuleOfPath = access.RuleOf };
        web.Use(door.InvokeAsync);
        var (bare, guarded) = (new RpcServices(), new GuardedMethods(services, audit, MethodRules.Of));
        coordination.MapTo(bare);
        foreach (var handler in bare.Handlers.Values)
            handler.Accept(guarded);
        access.Describe(logger, HasPeerSecret);
        return door;
    }

    /// <summary>Members of a cluster start one by one: until most of them are there, nobody can be served.</summary>
    private async Task WaitForStoreAsync(CancellationToken cancellationToken)
    {
        if (own?.Store is not { } store)
            return;
        if (settings.Store.OwnPeerUrls.Count > 0 && !store.Ready.IsCompleted)
            logger.WaitsForCluster(store.MemberId, store.ClusterId);
        await WaitUnlessFailedAsync(store.Ready, cancellationToken);
    }

    private async Task WaitUnlessFailedAsync(Task awaited, CancellationToken cancellationToken)
    {
        await Task.WhenAny(awaited, Failed).WaitAsync(cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        ThrowIfFailed();
    }

    private async Task ListenAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Application.StartAsync(cancellationToken);
            if (front is not null && settings.Store.MetricsListen is { Count: > 0 } addresses)
                metricsPort = await MetricsPort.OpenAsync(addresses, front, metrics!.AnswerAsync, cancellationToken);
        }
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            var all = settings.Ports.Select(port => port.Address);
            throw new ShardServerException(
                ServerProblem.InUse,
                $"cannot listen on {string.Join(" and ", all)}: {failure.Message}"
                    + " Stop the process that uses the port (see 'ss -ltnp'), or choose other ports.",
                failure,
                nameof(ShardServerOptions.Listen),
                nameof(ShardServerOptions.Http));
        }
    }

    private static WebApplication Build(ShardServerOptions settings, ILoggerFactory loggers)
    {
        // The settings in the files and the environment of a node, its ports among them, are its application's.
        var isOfNode = settings.NodeStore is not null;
        var builder = isOfNode ? WebApplication.CreateEmptyBuilder(new()) : UnwatchedHost.CreateBuilder();
        if (isOfNode)
            builder.WebHost.UseKestrelCore().ConfigureServices(services => services.AddRoutingCore());
        builder.Services.AddSingleton(loggers);
        var logger = loggers.CreateLogger<ShardServer>().Escaped();
        foreach (var (address, tls) in settings.Ports)
            builder.WebHost.ListenDual(EndPoint(address), settings.Connections.ApplyTo(tls?.Load(logger) ?? new()));
        builder.Services.Configure<SocketTransportOptions>(static sockets =>
        {
            // With fewer queues, more responses share a send. A waiting buffer saves a system call for each receive.
            sockets.IOQueueCount = Math.Max(1, sockets.IOQueueCount / 2);
            sockets.WaitForDataBeforeAllocatingBuffer = false;
        });
        builder.Services.AddAdminApi();
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = ShutdownTimeout);
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        return builder.Build();
    }

    private static CoordinationOptions Options(ShardServerOptions settings)
    {
        var options = new CoordinationOptions
        {
            ServerId = settings.Id ?? $"{Environment.MachineName}-{settings.Listen.Port}",
            Zone = settings.Zone?.Trim() ?? "",
            Prefix = settings.Prefix,
            SessionTtl = settings.SessionTtl,
            ControllerTtl = settings.ControllerTtl,
            CompactAfterBytes = settings.Etcd is null ? CompactAfterBytes : null,
        };
        if (settings.Namespace is { } name && !StoreLayout.IsName(name))
        {
            throw new ShardServerException(
                ServerProblem.Setting,
                $"namespace '{name}' is not 1 to {StoreLayout.MaxNameLength} letters, digits, '-', '_', '.', ':'",
                settings: nameof(ShardServerOptions.Namespace));
        }
        return options.Validate() is { Count: > 0 } errors
            ? throw new ShardServerException(ServerProblem.Setting, string.Join(' ', errors))
            : options;
    }

    /// <summary>The store is measured against etcd by the call.</summary>
    private static bool IsOfStore(RpcHandler handler) =>
        handler.Service.StartsWith("etcdserverpb.", StringComparison.Ordinal);

    private static IPEndPoint EndPoint(ListenAddress address) => new(address.Address, address.Port);
}
