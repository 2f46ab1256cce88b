using Divvy.Consensus.Mvcc;
using Divvy.Consensus.Mvcc.Watching;
using Divvy.Store.Auth;
using Divvy.Store.Failpoints;
using Divvy.Store.Metrics;

namespace Divvy.Store.Node;

/// <summary>Settings that a member goes by while it runs, however it began.</summary>
public abstract record MemberOptions
{
    /// <summary>The most that <see cref="MaxRequestBytes"/> may be: a request travels between members in one
    /// piece.</summary>
    public const int LargestRequestBytes = 32 << 20;

    internal const int DefaultRequestBytes = 1536 * 1024;

    /// <summary>The member's name in MemberList. Default <c>default</c>, as etcd's.</summary>
    public string Name { get; init; } = "default";

    /// <summary>Where clients reach the store, for MemberList. Default: none.</summary>
    public IReadOnlyList<string> AdvertiseClientUrls { get; init; } = [];

    /// <summary>How long a member hears nothing from a leader before it looks for another; each wait is drawn from one
    /// to two of these. At least three heartbeats. Default one second, as etcd's.</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Shorter leases of clients are raised to this; whole seconds, at least one. Null (default): one and a
    /// half election timeouts, rounded up, as etcd's. The store's own process may always have one second.</summary>
    public TimeSpan? MinLeaseTtl { get; init; }

    /// <summary>How long a simple token lives after its last use. Default five minutes, as etcd's.</summary>
    public TimeSpan TokenTtl { get; init; } = TokenBook.TimeToLive;

    /// <summary>History older than this is compacted while this member leads. Zero (default): none is.</summary>
    public TimeSpan RetainedTime { get; init; }

    /// <summary>The same for all but so many revisions, in the place of <see cref="RetainedTime"/>.</summary>
    public long RetainedRevisions { get; init; }

    /// <summary>Bytes of log after which a snapshot is written, or the size of the last snapshot if that is more.
    /// From 4,096. Default 64 MiB.</summary>
    public long SnapshotBytes { get; init; } = 64 << 20;

    /// <summary>Puts are refused while the records take more than this, by estimate; compaction frees what is
    /// superseded. Default 2 GiB, as etcd's.</summary>
    public long QuotaBytes { get; init; } = 2L * 1024 * 1024 * 1024;

    /// <summary>Largest writing request, in bytes. Default 1.5 MiB, as etcd's.</summary>
    public int MaxRequestBytes { get; init; } = DefaultRequestBytes;

    /// <summary>Most compares, and most operations of a branch, of a transaction. Default 128, as etcd's.</summary>
    public int MaxTxnOperations { get; init; } = RequestRules.DefaultMaxTxnOperations;

    /// <summary>Learners that the cluster may have at once while this member leads. Default 1, as etcd's.</summary>
    public int MaxLearners { get; init; } = 1;

    /// <summary>A new leader gives every lease an election timeout more, for its holder to find that leader. Default
    /// true, as in etcd.</summary>
    public bool ExtendsLeases { get; init; } = true;

    /// <summary>Bounds of watches. Default: etcd's numbers.</summary>
    public WatchLimits WatchLimits { get; init; } = new();

    /// <summary>Places where faults can be injected. Default: ones of its own, all off.</summary>
    public FailpointRegistry Failpoints { get; init; } = new();

    /// <summary>What the store counts as it works.</summary>
    internal StoreMetrics Metrics { get; init; } = new();

    /// <summary>What watches and disturbs the member.</summary>
    internal Instruments Instruments => new(Metrics, new MemberFailpoints(Failpoints));

    /// <summary>How long a request waits for a leader to take it and for a quorum to keep it; etcd's is five seconds
    /// and two election timeouts.</summary>
    internal TimeSpan RequestTimeout => TimeSpan.FromSeconds(5) + (2 * ElectionTimeout);
}
