using Divvy.Server.Addresses;
using Divvy.Store;
using Divvy.Store.Auth;
using Divvy.Store.Peers;

namespace Divvy.Server;

/// <summary>Options for the embedded store of a server.</summary>
public sealed class ServerStoreOptions
{
    /// <summary>The directory for the member's log and snapshots. Default: none; data is kept in memory.</summary>
    public string? DataDirectory { get; set; }

    /// <summary>The member's name, which is unique in its cluster.</summary>
    public string Name { get; set; } = new EmbeddedStoreOptions().Name;

    /// <summary>The members of a new cluster. Default: none; the member runs alone or joins a cluster.</summary>
    public PeerList? Peers { get; set; }

    /// <summary>The peer URLs of a running cluster to join. Default: none.</summary>
    public IReadOnlyList<PeerUrl>? Join { get; set; }

    /// <summary>The URLs at which other members reach this member. Default: its URLs in <see cref="Peers"/>.</summary>
    public IReadOnlyList<PeerUrl>? PeerUrls { get; set; }

    /// <summary>The URLs on which this member listens for other members. Default: its peer URLs.</summary>
    public IReadOnlyList<PeerUrl>? PeerListen { get; set; }

    /// <summary>Distinguishes clusters that are created with the same members.</summary>
    public string ClusterToken { get; set; } = new EmbeddedStoreOptions().ClusterToken;

    /// <summary>The comma-separated URLs to advertise to clients. Default: the server's listen address.</summary>
    public string? ClientUrl { get; set; }

    /// <summary>The interval between the Raft leader's heartbeats.</summary>
    public TimeSpan HeartbeatInterval { get; set; } = new EmbeddedStoreOptions().HeartbeatInterval;

    /// <summary>How long a member waits for the leader before it starts an election.</summary>
    public TimeSpan ElectionTimeout { get; set; } = new EmbeddedStoreOptions().ElectionTimeout;

    /// <summary>The size of the data above which the store rejects writes.</summary>
    public long QuotaBytes { get; set; } = new EmbeddedStoreOptions().QuotaBytes;

    /// <summary>How many bytes the log can grow before the member writes a snapshot.</summary>
    public long SnapshotBytes { get; set; } = new EmbeddedStoreOptions().SnapshotBytes;

    /// <summary>The maximum size of a write request.</summary>
    public int MaxRequestBytes { get; set; } = new EmbeddedStoreOptions().MaxRequestBytes;

    /// <summary>The maximum number of operations in a transaction.</summary>
    public int MaxTxnOperations { get; set; } = new EmbeddedStoreOptions().MaxTxnOperations;

    /// <summary>How often an idle watch receives a progress notification, if it requested them.</summary>
    public TimeSpan WatchProgressInterval { get; set; } = new EmbeddedStoreOptions().WatchLimits.ProgressInterval;

    /// <summary>How long history is kept before it is compacted. Zero disables compaction by age.</summary>
    public TimeSpan RetainedTime { get; set; }

    /// <summary>The number of revisions to keep when compacting. Use it instead of
    /// <see cref="RetainedTime"/>.</summary>
    public long RetainedRevisions { get; set; }

    /// <summary>The type of token that a login returns. Default: simple tokens.</summary>
    public TokenChoice? Tokens { get; set; }

    /// <summary>How long a simple token stays valid after its last use.</summary>
    public TimeSpan TokenTtl { get; set; } = new EmbeddedStoreOptions().TokenTtl;

    /// <summary>Additional addresses that serve only the store's metrics and health endpoints, without TLS.</summary>
    public IReadOnlyList<ListenAddress> MetricsListen { get; set; } = [];

    /// <summary>The address of the HTTP endpoint for setting failpoints. Default: none.</summary>
    public ListenAddress? Failpoints { get; set; }

    /// <summary>The failpoints to set at startup, in gofail syntax.</summary>
    public string? FailpointPresets { get; set; }

    /// <summary>The certificates for TLS between members. Default: no TLS.</summary>
    public PeerTlsOptions? PeerTls { get; set; }

    /// <summary>The path of a file with a shared secret that authenticates and encrypts the traffic between members,
    /// instead of <see cref="PeerTls"/>. It has the format of a node's secret file. Default: none.</summary>
    public string? PeerSecretFile { get; set; }

    /// <summary>Whether metrics include the latency of each gRPC method.</summary>
    public bool HasExtensiveMetrics { get; set; }

    /// <summary>Where the others reach this member, however that was said.</summary>
    internal IReadOnlyList<string> OwnPeerUrls => PeerUrls is { } said
        ? [.. said.Select(url => url.Text)]
        : Peers?.Members.FirstOrDefault(member => member.Name == Name)?.PeerUrls ?? [];

    /// <summary>Where this member listens for the others.</summary>
    internal IReadOnlyList<Uri> PeerListenUrls =>
        PeerListen?.Select(url => url.Url).ToList() ?? [.. OwnPeerUrls.Select(url => new Uri(url))];

    /// <summary>The store's own settings.</summary>
    /// <param name="clientUrl">Where the server listens.</param>
    /// <param name="trustsCertificates">Clients show certificates that name users.</param>
    /// <param name="joined">The cluster to join.</param>
    internal EmbeddedStoreOptions ToOptions(string clientUrl, bool trustsCertificates, JoinedCluster? joined)
    {
        var (own, listen) = (OwnPeerUrls, PeerListenUrls);
        return new EmbeddedStoreOptions
        {
            Name = Name,
            DataDirectory = DataDirectory,
            InitialCluster = Peers?.Members ?? [],
            Join = joined,
            Peers = listen.Count == 0 ? null : new PeerOptions { ListenUrls = listen, Tls = PeerTls },
            ClusterToken = ClusterToken,
            AdvertisePeerUrls = own,
            AdvertiseClientUrls = (ClientUrl ?? clientUrl).Split(',', StringSplitOptions.TrimEntries),
            HeartbeatInterval = HeartbeatInterval,
            ElectionTimeout = ElectionTimeout,
            QuotaBytes = QuotaBytes,
            SnapshotBytes = SnapshotBytes,
            TrustClientCertificates = trustsCertificates,
            MaxRequestBytes = MaxRequestBytes,
            MaxTxnOperations = MaxTxnOperations,
            WatchLimits = new() { ProgressInterval = WatchProgressInterval },
            RetainedTime = RetainedTime,
            RetainedRevisions = RetainedRevisions,
            TokenTtl = TokenTtl,
            SignedTokens = LoadTokens(),
        };
    }

    private SignedTokens? LoadTokens()
    {
        try
        {
            return Tokens is ({ } method, var privateKey, var publicKey, var ttl)
                ? SignedTokens.Load(method, privateKey, publicKey, ttl ?? new EmbeddedStoreOptions().TokenTtl)
                : null;
        }
        catch (ArgumentException failure)
        {
            throw new ShardServerException(ServerProblem.Setting, failure.Message, failure, nameof(Tokens));
        }
    }
}
