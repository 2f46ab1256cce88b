using Divvy.Store.Auth;
using Divvy.Store.Node;
using Divvy.Store.Peers;
using Divvy.Store.Wal;

namespace Divvy.Store;

/// <summary>Settings of an <see cref="EmbeddedStore"/>.</summary>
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

    /// <summary>Whether entries are applied on the thread pool. This saves two thread switches per Raft round, but a
    /// long command then takes a thread from the sockets. Default: false.</summary>
    public bool AppliesOnThreadPool { get; init; }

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
        var errors = new List<string>();
        if (Name.Length == 0)
            errors.Add($"{nameof(Name)} is empty");
        if (MinLeaseTtl < TimeSpan.FromSeconds(1) || MinLeaseTtl?.Ticks % TimeSpan.TicksPerSecond > 0)
            errors.Add($"{nameof(MinLeaseTtl)} is {MinLeaseTtl}: it must be whole seconds, at least one");
        if (PollInterval < TimeSpan.FromMilliseconds(1))
            errors.Add($"{nameof(PollInterval)} is {PollInterval}: it must be at least 1 ms");
        if (HeartbeatInterval < TimeSpan.FromMilliseconds(1))
            errors.Add($"{nameof(HeartbeatInterval)} is {HeartbeatInterval}: it must be at least 1 ms");
        else if (ElectionTimeout < 3 * HeartbeatInterval)
            errors.Add($"{nameof(ElectionTimeout)} is {ElectionTimeout}: it must be at least three heartbeats");
        if (InitialCluster.Count > 0 && InitialCluster.Count(member => member.Name == Name) != 1)
            errors.Add($"{nameof(InitialCluster)} must name this member, '{Name}', once");
        if (InitialCluster.Count > 0 && DataDirectory is null)
            errors.Add($"{nameof(InitialCluster)} needs {nameof(DataDirectory)}: members in memory would forget votes");
        if (InitialCluster.Count > 1 && Peers is null)
            errors.Add($"{nameof(InitialCluster)} has {InitialCluster.Count} members: {nameof(Peers)} must be set");
        if (Join is not null && (DataDirectory is null || Peers is null))
            errors.Add($"{nameof(Join)} needs {nameof(DataDirectory)} and {nameof(Peers)}");
        if (Join is not null && InitialCluster.Count > 0)
            errors.Add($"{nameof(Join)} and {nameof(InitialCluster)} exclude each other");
        if (SnapshotBytes < 4096)
            errors.Add($"{nameof(SnapshotBytes)} is {SnapshotBytes}: it must be at least 4,096");
        if (MaxRequestBytes is < 1 or > LargestRequestBytes)
            errors.Add($"{nameof(MaxRequestBytes)} is {MaxRequestBytes}: it must be 1 to {LargestRequestBytes}");
        if (TokenTtl <= TimeSpan.Zero)
            errors.Add($"{nameof(TokenTtl)} is {TokenTtl}: it must be positive");
        if (WatchLimits.ProgressInterval <= TimeSpan.Zero)
            errors.Add($"{nameof(WatchLimits.ProgressInterval)} must be positive");
        if (Math.Min(RetainedTime.Ticks, RetainedRevisions) != 0)
            errors.Add($"of {nameof(RetainedTime)} and {nameof(RetainedRevisions)} one may be positive, none negative");
        if (MaxTxnOperations < 1)
            errors.Add($"{nameof(MaxTxnOperations)} is {MaxTxnOperations}: it must be positive");
        if (QuotaBytes < 1)
            errors.Add($"{nameof(QuotaBytes)} is {QuotaBytes}: it must be positive");
        if (PasswordIterations < 1000)
            errors.Add($"{nameof(PasswordIterations)} is {PasswordIterations}: it must be at least 1,000");
        if (errors.Count > 0)
            throw new ArgumentException($"The store's options are invalid: {string.Join("; ", errors)}");
    }
}
