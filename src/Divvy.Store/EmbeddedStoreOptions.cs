using Divvy.Store.Auth;
using Divvy.Store.Node;
using Divvy.Store.Peers;
using Divvy.Store.Wal;

namespace Divvy.Store;

/// <summary>Settings of an <see cref="EmbeddedStore"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record EmbeddedStoreOptions : MemberOptions
{
    /// <summary>The directory for the member's log and snapshots. It is created if missing and locked against other
    /// processes. Default: none; the store is in memory and is lost when the process exits.</summary>
    public string? DataDirectory { get; init; }

    /// <summary>The members of a new cluster, including this one by name. Ignored if the data directory already holds a
    /// member. Default: this member alone.</summary>
    public IReadOnlyList<InitialMember> InitialCluster { get; init; } = [];

    /// <summary>Options for connections to other members. Default: none; the member always runs alone.</summary>
    public PeerOptions? Peers { get; init; }

    /// <summary>A value mixed into the IDs of a new cluster, to distinguish clusters with the same addresses.</summary>
    public string ClusterToken { get; init; } = "etcd-cluster";

    /// <summary>Whether a learner serves requests from its own process as a follower does. Default: false.</summary>
    public bool LearnerServesProcess { get; init; }

    /// <summary>Options for the write-ahead log.</summary>
    public WalOptions Wal { get; init; } = new();

    /// <summary>The peer URLs that MemberList reports for this member. Default: none.</summary>
    public IReadOnlyList<string> AdvertisePeerUrls { get; init; } = [];

    /// <summary>How often leases are checked for expiry and idle watches for progress. It bounds how late a lease
    /// expires. Minimum: 1 ms. Default: 100 ms.</summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether the store polls itself. If false, call <see cref="EmbeddedStore.Poll"/>. Default: true.
    /// </summary>
    public bool PollInBackground { get; init; } = true;

    /// <summary>How often a leader sends heartbeats, which is the length of a Raft tick. Minimum: 1 ms. Default: 100
    /// ms, as in etcd.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The running cluster that a new member joins. See <see cref="JoinedCluster.AskAsync"/>. Ignored if the
    /// data directory already holds a member. Default: none.</summary>
    public JoinedCluster? Join { get; init; }

    /// <summary>Applied entries that stay in memory for members that are a little behind; those further behind get a
    /// snapshot. etcd's is 5,000.</summary>
    internal int TrailingEntries { get; init; } = 5000;

    /// <summary>Whether the application's file watchers are spared the writes to the data directory.</summary>
    internal bool HidesWrites { get; init; }

    /// <summary>Bytes of log entries in one message to a member; at least one entry always goes. etcd's is 1 MiB.
    /// </summary>
    internal ulong MaxAppendBytes { get; init; } = 1 << 20;

    /// <summary>The PBKDF2-HMAC-SHA-256 iterations for a new password. Minimum: 1,000. Default: 600,000, per OWASP.
    /// </summary>
    public int PasswordIterations { get; init; } = 600_000;

    /// <summary>Whether the common name of a client certificate identifies the user. The listener must verify
    /// certificates against an authority. A token takes precedence. Default: false.</summary>
    public bool TrustClientCertificates { get; init; }

    /// <summary>Enables JSON web tokens instead of simple tokens. All members need the same value. Default: none.
    /// </summary>
    public SignedTokens? SignedTokens { get; init; }

    /// <summary>Whether entries are applied on the thread pool. This saves a thread switch per Raft round. While the
    /// pool is starved, a dedicated thread applies them a tick or two later. Default: false.</summary>
    public bool AppliesOnThreadPool { get; init; }

    /// <summary>The revision at which a new cluster with a data directory begins; null: 1.</summary>
    internal long? FirstRevision { get; init; }

    /// <summary>False: the member's host handles its removal from the cluster, and no operator needs to.</summary>
    internal bool LogsRemoval { get; init; } = true;

    internal RequestLimits ClientLimits =>
        new(MaxRequestBytes, MaxTxnOperations, (long)Math.Ceiling((MinLeaseTtl ?? ElectionAndAHalf).TotalSeconds));

    /// <summary>In whole heartbeats, as etcd counts it.</summary>
    private TimeSpan ElectionAndAHalf => HeartbeatInterval * (ElectionTimeout.Ticks / HeartbeatInterval.Ticks * 3 / 2);

    /// <summary>The member of the new cluster that these settings describe.</summary>
    internal StoreIdentity Identity => InitialCluster.Count == 0
        ? StoreIdentity.Alone(Name)
        : StoreIdentity.Among(
            InitialCluster.Select(member => member.IdIn(ClusterToken)),
            InitialCluster.First(member => member.Name == Name).IdIn(ClusterToken));

    /// <summary>Throws for values that cannot work.
    /// <exception cref="ArgumentException">Names every bad setting.</exception></summary>
    internal void Validate()
    {
        var errors = new OptionErrors();
        errors.Require(Name.Length > 0, nameof(Name), "must not be empty");
        errors.Check(
            MinLeaseTtl,
            MinLeaseTtl is null or { TotalSeconds: >= 1, Milliseconds: 0, Microseconds: 0, Nanoseconds: 0 },
            "whole seconds, at least one");
        errors.AtLeast(PollInterval, TimeSpan.FromMilliseconds(1));
        errors.AtLeast(HeartbeatInterval, TimeSpan.FromMilliseconds(1));
        errors.Check(ElectionTimeout, ElectionTimeout >= 3 * HeartbeatInterval, "at least three heartbeats");
        if (InitialCluster.Count > 0)
        {
            var named = InitialCluster.Count(member => member.Name == Name);
            errors.Require(named == 1, nameof(InitialCluster), $"must name this member, '{Name}', once");
            errors.Require(
                DataDirectory is not null,
                nameof(InitialCluster),
                $"needs {nameof(DataDirectory)}: members in memory would forget votes");
            errors.Require(
                InitialCluster.Count == 1 || Peers is not null,
                nameof(Peers),
                $"must be set, because {nameof(InitialCluster)} has {InitialCluster.Count} members");
            errors.Require(Join is null, nameof(Join), $"cannot be combined with {nameof(InitialCluster)}");
        }
        errors.Require(
            Join is null || (DataDirectory is not null && Peers is not null),
            nameof(Join),
            $"needs {nameof(DataDirectory)} and {nameof(Peers)}");
        errors.AtLeast(SnapshotBytes, 4096);
        errors.InRange(MaxRequestBytes, 1, LargestRequestBytes);
        errors.Positive(TokenTtl);
        errors.Positive(WatchLimits.ProgressInterval);
        errors.Require(
            Math.Min(RetainedTime.Ticks, RetainedRevisions) == 0,
            $"{nameof(RetainedTime)}, {nameof(RetainedRevisions)}",
            "only one may be positive, and neither negative");
        errors.Positive(MaxTxnOperations);
        errors.Positive(QuotaBytes);
        errors.AtLeast(PasswordIterations, 1000);
        OptionErrors.ThrowIfAny(errors);
    }
}
