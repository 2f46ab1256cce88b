using System.Net;
using Divvy.Node.Clustering;
using Divvy.Node.Life;
using Divvy.Node.Network;
using Divvy.Rpc;
using Divvy.Server;
using Divvy.Server.Addresses;
using Divvy.Store;
using Divvy.Store.Disk;
using Microsoft.Extensions.Logging;

namespace Divvy.Node;

/// <summary>The machine that a node runs on. Holds the data folder against a second process.</summary>
internal sealed class RealWorld(
    NodeConfig config, ListenAddress? admin, ShardNodeOptions node, NodeSecurity security, ILoggerFactory loggers)
    : INodeWorld, IDisposable
{
    private readonly GreetingClient greetings = new(security);

    /// <summary>The address of the node port, if it is beyond loopback and unprotected.</summary>
    public string? OpenPort { get; init; }

    /// <summary>The server that was opened last.</summary>
    public ShardServer? Server { get; private set; }

    public TimeProvider Time => TimeProvider.System;

    public Random Random => System.Random.Shared;

    public ILogger Logger { get; } = loggers.CreateLogger<ShardNode>().Escaped();

    public StartupLoggerFactory ServerLoggers { get; } = new(loggers) { IsQuiet = node.HasQuietStart };

    public CallEndpoint Calls { get; } = new();

    public required IDisk? Disk { get; init; }

    public required HostAdmission Admission { get; init; }

    public bool HoldsMember => Disk is not null && EmbeddedStore.HoldsMember(Disk.Place);

    public void DiscardMember()
    {
        var aside = Path.Combine(Disk!.Place, "member.removed");
        if (Directory.Exists(aside))
            Directory.Delete(aside, recursive: true);
        Directory.Move(Path.Combine(Disk.Place, "member"), aside);
        Disk.SyncFolder();
    }

    public async Task<NodeServer> OpenAsync(EmbeddedStoreOptions store, CancellationToken cancellationToken)
    {
        var options = new ShardServerOptions
        {
            Id = config.Name,
            Zone = config.Zone,
            NodeStore = store with
            {
                AdvertiseClientUrls = admin is { } port ? [UrlOf(port, config.Address, node.AdminTls is not null)] : [],
                Peers = store.Peers! with { Tls = security.Members },
            },
            OpenNodePort = OpenPort,
            Access = node.Access,
            Tls = node.AdminTls,
            Listens = admin is not null,
            Listen = admin ?? ListenAddress.Loopback(0),
            Http = admin ?? ListenAddress.Loopback(0),
            SessionTtl = node.SessionTtl,
            // A controller dies with a session, and the next one has to be there when that ends.
            ControllerTtl = node.SessionTtl / 2,
        };
        var server = Server = await ShardServer.OpenAsync(options, ServerLoggers, cancellationToken);
        return new NodeServer(server.Parts.Store, server.Parts.Coordination, server.DisposeAsync);
    }

    public Task WaitForAdmissionAsync(CancellationToken cancellationToken) => Admission.WaitAsync(cancellationToken);

    public void UseSecret(string secret)
    {
        try
        {
            security.DatabaseSecret?.Use(secret);
        }
        catch (InvalidOperationException failure)
        {
            Logger.SecretNotReloaded(failure.Message);
        }
    }

    public Task<NodeAnswer?> GreetAsync(string address, NodeCard own, CancellationToken cancellationToken) =>
        greetings.GreetAsync(address, own, cancellationToken);

    public void Serve(RpcServices services) => Calls.Serve(services);

    public IRpcChannel Connect(string address) => NodeConnections.CreateChannel(address, security);

    public void Dispose()
    {
        greetings.Dispose();
        Disk?.Dispose();
    }

    /// <summary>A port on all interfaces is reached where the node is.</summary>
    internal static string UrlOf(ListenAddress port, string nodeAddress, bool hasTls)
    {
        var isEverywhere = port.Address.Equals(IPAddress.Any) || port.Address.Equals(IPAddress.IPv6Any);
        var place = isEverywhere ? $"{new Uri(NodeAddress.UrlOf(nodeAddress)).Host}:{port.Port}" : $"{port}";
        return $"{(hasTls ? "https" : "http")}://{place}";
    }
}
