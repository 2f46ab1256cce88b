using System.Globalization;
using Divvy.Cli.Serving;
using Divvy.Commands.Logging;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Processes;
using Divvy.Coordination.Layout;
using Divvy.Server;
using Divvy.Server.Addresses;
using Microsoft.Extensions.Logging;

namespace Divvy.Cli.Up;

/// <summary>The servers of <c>divvy up</c>: one in this process, or several child processes whose embedded stores are
/// members of one cluster.</summary>
internal sealed class UpServers : IAsyncDisposable
{
    private const string StoreFolder = "store";
    private const int PortsOfNode = 2;

    private static readonly TimeSpan sessionTtl = Coordination.CoordinationOptions.DefaultSessionTtl;
    private static readonly TimeSpan controllerTtl = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan startTimeout = TimeSpan.FromSeconds(60);

    private readonly UpChildren children;
    private ShardServer? host;
    private TelemetryExport? telemetry;
    private ILoggerFactory? loggers;

    private UpServers(Action<string> report) => children = new(
        report, "the others keep serving as long as a majority is running");

    /// <summary>Where instances, routers and etcd clients connect.</summary>
    public IReadOnlyList<ListenAddress> Listen { get; private set; } = [];

    /// <summary>Where the admin APIs are.</summary>
    public IReadOnlyList<Uri> Admin { get; private set; } = [];

    /// <summary>The addresses as <c>--server</c> takes them.</summary>
    public string Addresses => string.Join(',', Listen.Select(address => $"http://{address}"));

    /// <summary>Ends with the reason when the server in this process cannot go on.</summary>
    public Task Failed => host?.Failed ?? new TaskCompletionSource().Task;

    /// <summary>Starts them and waits until all serve.
    /// <exception cref="CommandException">One of them could not; says why.</exception></summary>
    public static async Task<UpServers> StartAsync(
        UpSettings settings, LogLevel logLevel, Action<string> report, CancellationToken cancellationToken)
    {
        var servers = new UpServers(report);
        try
        {
            if (settings.Nodes == 1)
                await servers.StartHereAsync(settings, logLevel, cancellationToken);
            else
                await servers.StartNodesAsync(settings, cancellationToken);
            return servers;
        }
        catch
        {
            await servers.DisposeAsync();
            throw;
        }
    }

    /// <exception cref="ShardServerException">The server in this process cannot go on.</exception>
    public void ThrowIfFailed() => host?.ThrowIfFailed();

    public async ValueTask DisposeAsync()
    {
        if (host is not null)
            await host.DisposeAsync();
        telemetry?.Dispose();
        loggers?.Dispose();
        await children.DisposeAsync();
    }

    private async Task StartHereAsync(UpSettings settings, LogLevel logLevel, CancellationToken cancellationToken)
    {
        telemetry = TelemetryExport.Start();
        loggers = LogSetup.Create(logLevel);
        var keepsStore = settings is { KeepsState: true, Etcd: null };
        var options = new ShardServerOptions
        {
            Listen = settings.Listen,
            Http = settings.Http,
            Access =
            {
                Anonymous = Environment.GetEnvironmentVariable(AccessFlags.AnonymousVariable),
                StrictRoles = AccessFlags.ReadStrictRoles(Environment.GetEnvironmentVariable) ?? false,
            },
            Store = { DataDirectory = keepsStore ? Path.Combine(settings.Folder, StoreFolder) : null },
            SessionTtl = sessionTtl,
            ControllerTtl = controllerTtl,
            Namespace = UpSettings.Namespace,
            NamespaceConfig = new NamespaceConfig { Shards = settings.Shards },
        };
        settings.AddEtcd?.Invoke(options);
        host = await ShardServer.StartAsync(options, loggers, cancellationToken);
        Listen = [settings.Listen];
        Admin = [new Uri($"http://{settings.Http}")];
    }

    private async Task StartNodesAsync(UpSettings settings, CancellationToken cancellationToken)
    {
        var nodes = NodePlan.Create(Path.Combine(settings.Folder, StoreFolder), "node-", settings.Nodes);
        var first = FreePort.Find(PortsOfNode * settings.Nodes);
        var ready = new List<Task>();
        for (var i = 0; i < nodes.Count; i++)
        {
            // The first one is where people look; the others only have to be somewhere.
            var listen = i == 0 ? settings.Listen : ListenAddress.Loopback(first + (PortsOfNode * i));
            var http = i == 0 ? settings.Http : ListenAddress.Loopback(first + (PortsOfNode * i) + 1);
            Listen = [.. Listen, listen];
            Admin = [.. Admin, new Uri($"http://{http}")];
            ready.Add(StartNode(nodes[i], listen, http, settings.Shards));
        }

        try
        {
            await Task.WhenAll(ready).WaitAsync(startTimeout, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw new CommandException(
                ExitCode.Failed,
                $"the servers were not ready after {startTimeout.TotalSeconds:0} s; see {settings.Folder}");
        }
    }

    private Task StartNode(NodePlan node, ListenAddress listen, ListenAddress http, int shards)
    {
        string[] arguments =
        [
            "server", "--id", node.Name, "--listen", listen.ToString(), "--http", http.ToString(),
            "--namespace", UpSettings.Namespace, "--shards", shards.ToString(CultureInfo.InvariantCulture),
            "--session-ttl", new Duration(sessionTtl).ToString(),
            "--controller-ttl", new Duration(controllerTtl).ToString(), .. node.Arguments,
        ];
        return children.StartAsync(node.Name, arguments, ShardServer.ReadyPhrase);
    }
}
