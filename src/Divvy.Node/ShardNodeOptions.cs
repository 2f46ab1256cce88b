using Divvy.Access;
using Divvy.Coordination.Layout;
using Divvy.Node.Discovery;
using Divvy.Server;

namespace Divvy.Node;

/// <summary>Settings of a node: the configuration's section <c>Divvy:Node</c>. Without any, the copies that run
/// in one directory form a cluster on loopback. docs/operate/nodes.md explains them.</summary>
public sealed class ShardNodeOptions
{
    /// <summary>Names the node, and no other. Default: its host and port.</summary>
    public string? Name { get; set; }

    /// <summary>Where the other nodes reach this one: <c>HOST:PORT</c> or <c>HOST</c>. Default with peers:
    /// <c>POD_IP</c>; without: a free port of loopback, if possible from <see cref="Port"/> on.</summary>
    public string? Address { get; set; }

    /// <summary>The port of an <see cref="Address"/> that names none. Default 7400.</summary>
    public int Port { get; set; } = 7400;

    /// <summary>Where it listens, such as <c>0.0.0.0:7400</c>. Default: at <see cref="Address"/>.</summary>
    public string? Listen { get; set; }

    /// <summary>Where the nodes are: <c>HOST:PORT,HOST:PORT</c>, <c>file:PATH</c>, <c>dns:NAME</c>, <c>srv:NAME</c> or
    /// <c>kubernetes:SELECTOR</c>. A node that is not among them only joins. Default: it founds alone.</summary>
    public string? Peers { get; set; }

    /// <summary>Finds the nodes in another way than <see cref="Peers"/>; stays the caller's.</summary>
    public INodeDiscovery? Discovery { get; set; }

    /// <summary>How many nodes it takes at least to found the cluster: more than half of all that start with it. Needed
    /// unless the peers are a fixed list. Default 0: most of that list.</summary>
    public int BootstrapExpect { get; set; }

    /// <summary>Default: <c>divvy-data/NAMESPACE/PORT</c> in the current folder.</summary>
    public string? DataDirectory { get; set; }

    /// <summary>Where all that a server offers is: admin API, metrics, etcd's API, routing tables. A port alone is on
    /// loopback. Default: on loopback in the Development environment, otherwise <c>off</c>.</summary>
    public string? Admin { get; set; }

    /// <summary>Who is let in at <see cref="Admin"/>.</summary>
    public AccessOptions Access { get; set; } = new();

    /// <summary>Certificates of <see cref="Admin"/>. Default: in clear.</summary>
    public ServerTlsOptions? AdminTls { get; set; }

    /// <summary>What nodes show each other, on all nodes or on none. Whoever has a certificate of the authority may
    /// join; names in it do not count. Default: in clear, and whoever reaches the port may join.</summary>
    public ServerTlsOptions? Tls { get; set; }

    /// <summary>A secret of at least 32 random characters that all nodes share, instead of <see cref="Tls"/>. It
    /// authenticates and encrypts everything on the node port. To change it, list several, separated by commas: the
    /// node uses the first and accepts all. Default: none.</summary>
    public string? Secret { get; set; }

    /// <summary>A file with the <see cref="Secret"/>, or with several, one per line. It is read again when it changes.
    /// Default: none.</summary>
    public string? SecretFile { get; set; }

    /// <summary>How long a node may be silent before its shards go to others; 2 s to 1 h. Default 4 s.</summary>
    public TimeSpan SessionTtl { get; set; } = TimeSpan.FromSeconds(4);

    /// <summary>How long members wait for a silent leader; from 100 ms to half of <see cref="SessionTtl"/>. Default
    /// 500 ms.</summary>
    public TimeSpan ElectionTimeout { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a node may be silent before it is removed; 2 s to 1 day. Default 30 s.</summary>
    public TimeSpan DeadAfter { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether a node that is stopped leaves for good. Default false: it is expected back.</summary>
    public bool LeaveOnStop { get; set; }

    /// <summary>How many shards a new namespace has, up to 500. Default 20.</summary>
    public int Shards { get; set; } = NamespaceConfig.DefaultShards;

    /// <summary>Whether a new cluster splits hot shards and merges cold ones, besides moving them. Default
    /// false.</summary>
    public bool SplitHotShards { get; set; }

    /// <summary>Where the default <see cref="DataDirectory"/> is.</summary>
    internal string DataRoot { get; set; } = "divvy-data";

    /// <summary>False for <c>divvy node</c>, whose log is there to show what the server does.</summary>
    internal bool HasQuietStart { get; set; } = true;
}
