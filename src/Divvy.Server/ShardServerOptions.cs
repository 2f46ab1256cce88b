using Divvy.Access;
using Divvy.Coordination.Layout;
using Divvy.Rpc.Client;
using Divvy.Server.Addresses;
using Divvy.Store;

namespace Divvy.Server;

/// <summary>Options for a server. They match the options of <c>divvy server</c>; see docs/reference/cli.md.</summary>
public sealed class ShardServerOptions
{
    /// <summary>The address that instances and routers connect to. With the embedded store, it also serves etcd
    /// clients.</summary>
    public ListenAddress Listen { get; set; } = ListenAddress.Loopback(2379);

    /// <summary>Additional addresses that serve the same endpoints as <see cref="Listen"/>.</summary>
    public IReadOnlyList<ListenAddress> AlsoListen { get; set; } = [];

    /// <summary>The address of the admin API, <c>/health</c>, <c>/ready</c> and <c>/metrics</c>.</summary>
    public ListenAddress Http { get; set; } = ListenAddress.Loopback(8080);

    /// <summary>Whether the server listens on <see cref="Http"/>. Default: true.</summary>
    public bool HasHttp { get; set; } = true;

    /// <summary>Keepalive settings and limits for client connections.</summary>
    public ConnectionOptions Connections { get; set; } = new();

    /// <summary>The endpoints of an external etcd that stores the state. Default: the embedded store is used.</summary>
    public ServerList? Etcd { get; set; }

    /// <summary>The credentials for connecting to <see cref="Etcd"/>. Default: the machine's certificate authorities
    /// are trusted, and no client certificate is sent.</summary>
    public ServerCredentials? EtcdCredentials { get; set; }

    /// <summary>The user to log in as at <see cref="Etcd"/>. It needs <see cref="EtcdPassword"/> or
    /// <see cref="EtcdPasswordFile"/>. Default: none.</summary>
    public string? EtcdUser { get; set; }

    /// <summary>The password of <see cref="EtcdUser"/>.</summary>
    public string? EtcdPassword { get; set; }

    /// <summary>The path of a file that contains the password of <see cref="EtcdUser"/>. It is read at every login, so
    /// a rotated password needs no restart.</summary>
    public string? EtcdPasswordFile { get; set; }

    /// <summary>Options for the embedded store, if it is used.</summary>
    public ServerStoreOptions Store { get; set; } = new();

    /// <summary>The TLS certificates for <see cref="Listen"/>. Default: no TLS.</summary>
    public ServerTlsOptions? Tls { get; set; }

    /// <summary>The TLS certificates for <see cref="Http"/>. Default: no TLS.</summary>
    public ServerTlsOptions? HttpTls { get; set; }

    /// <summary>Controls who can access the server, on every port.</summary>
    public AccessOptions Access { get; set; } = new();

    /// <summary>The server ID. Default: derived from the machine name and the listen port.</summary>
    public string? Id { get; set; }

    /// <summary>The failure domain of this server, for <c>divvy safe</c>. Default: none.</summary>
    public string? Zone { get; set; }

    /// <summary>A prefix for every key in the store, for sharing one etcd. Must start with '/'.</summary>
    public string Prefix { get; set; } = "";

    /// <summary>The command line has <c>--prefix</c>, without a text.</summary>
    internal bool HasEmptyPrefix { get; set; }

    /// <summary>A clause about the server for each setting that is what a missing variable leaves behind (D11).
    /// </summary>
    internal IEnumerable<string> EmptySettings
    {
        get
        {
            if (Store.DataDirectory is "")
                yield return "keeps its store in the current directory, because --data-dir is present but empty";
            if (HasEmptyPrefix)
                yield return "keeps its keys without a prefix, because --prefix is present but empty";
        }
    }

    /// <summary>How long an instance can be unresponsive before its session expires, unless its namespace overrides it.
    /// </summary>
    public TimeSpan SessionTtl { get; set; } = Coordination.CoordinationOptions.DefaultSessionTtl;

    /// <summary>How long a namespace has no controller after the server that led it fails.</summary>
    public TimeSpan ControllerTtl { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>A namespace to create if it is missing, using <see cref="NamespaceConfig"/>. Default: none.</summary>
    public string? Namespace { get; set; }

    /// <summary>The settings with which <see cref="Namespace"/> is created.</summary>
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
