using Divvy.Access;
using Divvy.Coordination.Layout;
using Divvy.Node.Clustering;
using Divvy.Node.Discovery;
using Divvy.Server;

namespace Divvy.Node;

/// <summary>Node options, bound to the <c>Divvy:Node</c> configuration section. By default, processes that run in the
/// same directory form a cluster on loopback. See docs/operate/nodes.md.</summary>
public sealed class ShardNodeOptions
{
    /// <summary>The unique name of the node. Default: its host and port.</summary>
    public string? Name { get; set; }

    /// <summary>The failure domain of this node. Voters and shards are spread over zones. Default:
    /// <c>Divvy:Zone</c>.</summary>
    public string? Zone { get; set; }

    /// <summary>The address at which other nodes reach this node, as <c>HOST:PORT</c> or <c>HOST</c>. Default:
    /// <c>POD_IP</c> if peers are set; otherwise a free loopback port, from <see cref="Port"/> up if possible.
    /// </summary>
    public string? Address { get; set; }

    /// <summary>The port to use when <see cref="Address"/> does not include one. Default: 7400.</summary>
    public int Port { get; set; } = 7400;

    /// <summary>The address to listen on, such as <c>0.0.0.0:7400</c>. Default: <see cref="Address"/>.</summary>
    public string? Listen { get; set; }

    /// <summary>Specifies how to find the nodes of the cluster. Use <c>HOST:PORT,HOST:PORT</c>, <c>file:PATH</c>,
    /// <c>dns:NAME</c>, <c>srv:NAME</c> or <c>kubernetes:SELECTOR</c>. A node that is not listed can only join an
    /// existing cluster. Default: the node bootstraps a cluster alone.</summary>
    public string? Peers { get; set; }

    /// <summary>A custom way to find nodes, used instead of <see cref="Peers"/>. The node does not dispose it.
    /// </summary>
    public INodeDiscovery? Discovery { get; set; }

    /// <summary>The minimum number of nodes needed to bootstrap the cluster. Must be more than half of the initial
    /// nodes. Required unless the peers are a fixed list. Default: 0, which means a majority of that list.</summary>
    public int BootstrapExpect { get; set; }

    /// <summary>The directory for the node's data. Default: <c>divvy-data/NAMESPACE/PORT</c> in the current directory.
    /// </summary>
    public string? DataDirectory { get; set; }

    /// <summary>Whether the node finds its cluster through the PostgreSQL database of its <c>ShardStore</c>, and needs
    /// no peers and no persistent disk. It then keeps its member in a temporary directory, below
    /// <see cref="DataDirectory"/> if that is set, and leaves the cluster when it stops. Default: true if every
    /// namespace has such a database, no peers or data directory are set, and the node has no data on disk.</summary>
    public bool? Diskless { get; set; }

    /// <summary>The maximum number of nodes with a member of the store. Each member holds all values and receives every
    /// write. Further nodes run without one. The leader's setting applies. Range: 5 to 15. Default: 15.</summary>
    public int MaxMembers { get; set; } = Autopilot.MaxMembers;

    /// <summary>Whether this node never takes a member of the store. It then writes no files, opens no
    /// <see cref="Admin"/> port, and only joins a cluster that other nodes bootstrap. Default: false.</summary>
    public bool Memberless { get; set; }

    /// <summary>The address that serves the admin API, metrics, the etcd API and routing tables. A port without a host
    /// uses loopback. Default: loopback in the Development environment; otherwise <c>off</c>.</summary>
    public string? Admin { get; set; }

    /// <summary>Controls who can access the <see cref="Admin"/> address.</summary>
    public AccessOptions Access { get; set; } = new();

    /// <summary>The TLS certificates for the <see cref="Admin"/> address. Default: no TLS.</summary>
    public ServerTlsOptions? AdminTls { get; set; }

    /// <summary>The certificates for mutual TLS between nodes. Set it on all nodes or on none. Anyone with a
    /// certificate from the authority can join; the names in it are not checked. Default: no TLS, and anyone who can
    /// reach the port can join.</summary>
    public ServerTlsOptions? Tls { get; set; }

    /// <summary>A shared secret that authenticates and encrypts all traffic on the node port, instead of
    /// <see cref="Tls"/>. Use at least 32 random characters. To rotate it, list several, separated by commas: the node
    /// uses the first and accepts all. In that list, <c>none</c> stands for connections without a secret. Default:
    /// no secret.</summary>
    public string? Secret { get; set; }

    /// <summary>The path of a file that contains the <see cref="Secret"/>, or several secrets, one per line. The file
    /// is reloaded when it changes. Default: none.</summary>
    public string? SecretFile { get; set; }

    /// <summary>Whether the start fails if the node port listens beyond loopback without a secret or certificates. The
    /// project templates set it. Default: false, and the node logs a warning instead.</summary>
    public bool RequireSecret { get; set; }

    /// <summary>How long a node can be unresponsive before its shards move to other nodes. Range: 2 seconds to 1 hour.
    /// Default: 4 seconds.</summary>
    public TimeSpan SessionTtl { get; set; } = TimeSpan.FromSeconds(4);

    /// <summary>How long members wait for an unresponsive leader before they start an election. Range: 100 ms to half
    /// of <see cref="SessionTtl"/>. Default: 500 ms.</summary>
    public TimeSpan ElectionTimeout { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a node can be unresponsive before it is removed from the cluster. Range: 2 seconds to 1 day.
    /// Default: 30 seconds.</summary>
    public TimeSpan DeadAfter { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether the node leaves the cluster permanently when it stops. Default: false.</summary>
    public bool LeaveOnStop { get; set; }

    /// <summary>Whether a node that comes to rest after many writes compacts its heap and returns the free memory. That
    /// pauses the process once. Default: true.</summary>
    public bool ReturnMemory { get; set; } = true;

    /// <summary>The number of shards. If you raise it, the namespace grows while it serves. It never shrinks.
    /// Maximum: 500. Default: 20.</summary>
    public int Shards { get; set; } = NamespaceConfig.DefaultShards;

    /// <summary>Whether a new cluster splits hot shards and merges cold ones, as well as moving them. Default: false.
    /// </summary>
    public bool SplitHotShards { get; set; }

    /// <summary>Where the default <see cref="DataDirectory"/> is.</summary>
    internal string DataRoot { get; set; } = "divvy-data";

    /// <summary>False for <c>divvy node</c>, whose log is there to show what the server does.</summary>
    internal bool HasQuietStart { get; set; } = true;
}
