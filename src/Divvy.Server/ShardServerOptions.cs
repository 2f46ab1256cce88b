using Divvy.Access;
using Divvy.Coordination.Layout;
using Divvy.Rpc.Client;
using Divvy.Server.Addresses;
using Divvy.Store;

namespace Divvy.Server;

/// <summary>One server. Its settings are those of <c>divvy server</c>; docs/reference/cli.md explains them.</summary>
public sealed class ShardServerOptions
{
    /// <summary>Where instances and routers connect, and, on the embedded store, etcd clients.</summary>
    public ListenAddress Listen { get; set; } = ListenAddress.Loopback(2379);

    /// <summary>More addresses that are served as <see cref="Listen"/> is.</summary>
    public IReadOnlyList<ListenAddress> AlsoListen { get; set; } = [];

    /// <summary>Where the admin API, <c>/health</c>, <c>/ready</c> and <c>/metrics</c> are.</summary>
    public ListenAddress Http { get; set; } = ListenAddress.Loopback(8080);

    /// <summary>False: <see cref="Http"/> is not opened.</summary>
    public bool HasHttp { get; set; } = true;

    public ConnectionOptions Connections { get; set; } = new();

    /// <summary>The etcd that keeps the state; null: the store in this process.</summary>
    public ServerList? Etcd { get; set; }

    /// <summary>Certificates for <see cref="Etcd"/>; null: those of the machine are trusted, none is shown.</summary>
    public ServerCredentials? EtcdCredentials { get; set; }

    /// <summary>The store in this process, if there is one.</summary>
    public ServerStoreOptions Store { get; set; } = new();

    /// <summary>Certificates of <see cref="Listen"/>; null: in clear.</summary>
    public ServerTlsOptions? Tls { get; set; }

    /// <summary>Certificates of <see cref="Http"/>; null: in clear.</summary>
    public ServerTlsOptions? HttpTls { get; set; }

    /// <summary>Who is let in, at every port.</summary>
    public AccessOptions Access { get; set; } = new();

    /// <summary>Names the server; null: after the machine and the port it listens on.</summary>
    public string? Id { get; set; }

    /// <summary>Put before every key in the store, to share an etcd; begins with '/'.</summary>
    public string Prefix { get; set; } = "";

    /// <summary>How long an instance may be silent, where its namespace says nothing.</summary>
    public TimeSpan SessionTtl { get; set; } = Coordination.CoordinationOptions.DefaultSessionTtl;

    /// <summary>How long a namespace is without a controller after its server died.</summary>
    public TimeSpan ControllerTtl { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>A namespace to create if it is missing, as <see cref="NamespaceConfig"/> says; null: none.</summary>
    public string? Namespace { get; set; }

    public NamespaceConfig NamespaceConfig { get; set; } = new();

    /// <summary>The store of a node, in the place of <see cref="Store"/>; null: the server is no part of one.</summary>
    internal EmbeddedStoreOptions? NodeStore { get; init; }

    /// <summary>The address of the node's port, if it is beyond loopback and unprotected.</summary>
    internal string? OpenNodePort { get; init; }

    /// <summary>False: only its own process reaches the server.</summary>
    internal bool Listens { get; init; } = true;

    /// <summary>Where it listens; a node has one port for everything.</summary>
    internal IEnumerable<(ListenAddress Address, ServerTlsOptions? Tls)> Ports =>
        AlsoListen.Prepend(Listen).Distinct().Select(address => (address, Tls))
            .Concat(HasHttp && NodeStore is null ? [(Http, HttpTls)] : []);

    /// <summary>The port that is opened for probes and people alone; a node has no other.</summary>
    internal int? OperatorsPort => HasHttp && Ports.Count(one => one.Address.Port == Http.Port) == 1 ? Http.Port : null;

    /// <summary><see cref="Listen"/> as clients write it.</summary>
    internal string ClientUrl => $"{(Tls is null ? "http" : "https")}://{Listen}";
}
