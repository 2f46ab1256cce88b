using Divvy.Consensus.Mvcc;
using Divvy.Consensus.Mvcc.Watching;
using Divvy.Store.Auth;
using Divvy.Store.Failpoints;
using Divvy.Store.Metrics;

namespace Divvy.Store.Node;

/// <summary>Runtime options of a member, however it was started.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record MemberOptions
{
    /// <summary>The most that <see cref="MaxRequestBytes"/> may be: a request travels between members in one
    /// piece.</summary>
    public const int LargestRequestBytes = 32 << 20;

    internal const int DefaultRequestBytes = 1536 * 1024;

    /// <summary>The member's name in MemberList. Default: <c>default</c>, as in etcd.</summary>
    public string Name { get; init; } = "default";

    /// <summary>The client URLs that MemberList reports for this member. Default: none.</summary>
    public IReadOnlyList<string> AdvertiseClientUrls { get; init; } = [];

    /// <summary>How long a member waits for an unresponsive leader before it starts an election. Each wait is random,
    /// one to two times this value. Minimum: three heartbeats. Default: 1 second, as in etcd.</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The minimum TTL of client leases, in whole seconds, at least one. Shorter TTLs are raised to it; the
    /// store's own process can always use 1 second. Default: 1.5 election timeouts, rounded up, as in etcd.</summary>
    public TimeSpan? MinLeaseTtl { get; init; }

    /// <summary>How long a simple token stays valid after its last use. Default: 5 minutes, as in etcd.</summary>
    public TimeSpan TokenTtl { get; init; } = TokenBook.TimeToLive;

    /// <summary>How long history is kept before this member, as leader, compacts it. Default: zero (disabled).
    /// </summary>
    public TimeSpan RetainedTime { get; init; }

    /// <summary>The number of revisions to keep when compacting. Use it instead of
    /// <see cref="RetainedTime"/>.</summary>
    public long RetainedRevisions { get; init; }

    /// <summary>How many bytes of log trigger a snapshot. The size of the last snapshot applies if it is larger.
    /// Minimum: 4,096. Default: 64 MiB.</summary>
    public long SnapshotBytes { get; init; } = 64 << 20;

    /// <summary>Whether a member that stops replaces a long log with a snapshot, to start again sooner.</summary>
    internal bool SnapshotsAtStop { get; init; }

    /// <summary>Whether leases expire while this member leads with a starved thread pool. That suits a node, whose
    /// sessions are renewed without the pool. A server's heartbeats would be waiting in the same pool.</summary>
    internal bool ExpiresLeasesOffPool { get; init; }

    /// <summary>Whether clients of other processes also get extended leases, as if they were servers of this one.
    /// </summary>
    internal bool ExtendsLeasesOfAllClients { get; init; }

    /// <summary>The estimated size of all records above which puts are rejected. Compaction frees superseded records.
    /// Default: 2 GiB, as in etcd.</summary>
    public long QuotaBytes { get; init; } = 2L * 1024 * 1024 * 1024;

    /// <summary>The maximum size of a write request, in bytes. Default: 1.5 MiB, as in etcd.</summary>
    public int MaxRequestBytes { get; init; } = DefaultRequestBytes;

    /// <summary>The maximum comparisons, and operations per branch, in a transaction. Default: 128, as in etcd.
    /// </summary>
    public int MaxTxnOperations { get; init; } = RequestRules.DefaultMaxTxnOperations;

    /// <summary>The maximum number of learners while this member leads. Default: 1, as in etcd.</summary>
    public int MaxLearners { get; init; } = 1;

    /// <summary>Whether a new leader extends every lease by an election timeout, so that its holder can find that
    /// leader. Default: true, as in etcd.</summary>
    public bool ExtendsLeases { get; init; } = true;

    /// <summary>The limits for watches. Default: the same as in etcd.</summary>
    public WatchLimits WatchLimits { get; init; } = new();

    /// <summary>The points where faults can be injected. Default: a new registry with all failpoints off.</summary>
    public FailpointRegistry Failpoints { get; init; } = new();

    /// <summary>Whether the member says that it can hold value tables. Tests play an earlier release with it.</summary>
    internal Func<bool> OffersValueTables { get; init; } = static () => true;

    /// <summary>What the store counts as it works.</summary>
    internal StoreMetrics Metrics { get; init; } = new();

    /// <summary>What watches and disturbs the member.</summary>
    internal Instruments Instruments => new(Metrics, new MemberFailpoints(Failpoints));

    /// <summary>How long a request waits for a leader to take it and for a quorum to keep it; etcd's is five seconds
    /// and two election timeouts.</summary>
    internal TimeSpan RequestTimeout => TimeSpan.FromSeconds(5) + (2 * ElectionTimeout);
}
