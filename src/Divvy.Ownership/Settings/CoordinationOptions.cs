using System.Security.Cryptography;
using Divvy.Coordination.Layout;
using Divvy.Ownership.Layout;
using Divvy.Ownership.Servers;

namespace Divvy.Coordination;

/// <summary>Options for coordination on a server. Immutable; call <see cref="Validate"/> before use.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CoordinationOptions
{
    /// <summary>The shortest session TTL, 1 second. An etcd with default settings grants at least 2 seconds.</summary>
    public static readonly TimeSpan ShortestTtl = TimeSpan.FromSeconds(1);

    public static readonly TimeSpan LongestTtl = TimeSpan.FromHours(1);

    /// <summary>4 seconds: long enough for a session to survive an election in the store, or the wait for a processor
    /// on a very busy machine.</summary>
    public static readonly TimeSpan DefaultSessionTtl = TimeSpan.FromSeconds(4);

    /// <summary>The ID of this server in keys, logs and responses. It can contain letters, digits, '-', '_', '.' and
    /// ':', and must be unique among the servers of a store.</summary>
    public required string ServerId { get; init; }

    /// <summary>The failure domain of this server; empty: none.</summary>
    internal string Zone { get; init; } = "";

    /// <summary>The ID of the store member in this process; 0: there is none.</summary>
    internal ulong MemberId { get; init; }

    /// <summary>A prefix for every key in the store. Default: none.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>How long an instance can be unresponsive before its session expires, unless its namespace overrides it.
    /// Range: 1 s to 1 h, stored in whole seconds. Default: <see cref="DefaultSessionTtl"/>.</summary>
    public TimeSpan SessionTtl { get; init; } = DefaultSessionTtl;

    /// <summary>How long a namespace has no controller after the server that led it fails. Shards keep their owners
    /// meanwhile; only new decisions wait. Range: 1 s to 1 h. Default: 5 seconds.</summary>
    public TimeSpan ControllerTtl { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a controller waits before its first plan after the first instance registers. The plan then
    /// includes instances that start together. Range: 0 to 1 minute. Default: 200 ms.</summary>
    public TimeSpan SettleDelay { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a controller collects changes before it plans. Range: 0 to 1 s. Default: 5 ms.</summary>
    public TimeSpan PlanDelay { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>How long a message to an instance or router can stay unread before the stream is dropped. The client
    /// then reconnects and starts from the current state. Range: 100 ms to 1 minute. Default: 10 seconds.</summary>
    public TimeSpan SendTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The time limit for opening a stream. It covers the first message, and this server catching up with the
    /// revision in that message. Range: 100 ms to 1 minute. Default: 10 seconds.</summary>
    public TimeSpan OpenTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The maximum concurrent transactions per controller or step executor. Range: 1 to 64. Default: 8.
    /// </summary>
    public int MaxTransactionsInFlight { get; init; } = 8;

    /// <summary>The maximum number of operations and comparisons in a transaction. Range: 8 to 1024. Default: 128, as
    /// for etcd's --max-txn-ops.</summary>
    public int MaxTransactionOperations { get; init; } = 128;

    /// <summary>The maximum session and routing streams on this server. Range: 1 to 1,000,000. Default: 10,000.
    /// </summary>
    public int MaxStreams { get; init; } = 10_000;

    /// <summary>The number of events kept per namespace. Range: 10 to 100,000. Default: 1,000.</summary>
    public int MaxEvents { get; init; } = 1_000;

    /// <summary>How many bytes this server writes before it compacts the store's history. Default: null (never),
    /// because a shared store is compacted by its operator.</summary>
    public long? CompactAfterBytes { get; init; }

    /// <summary>A callback that checks for free space before values are set. False rejects the write, unless
    /// it frees space. Default: no limit.</summary>
    public Func<ValueTask<bool>>? HasRoomForValues { get; init; }

    /// <summary>Whether a store without room still accepts writes that delete values and add a little more. Null: it
    /// has no such reserve.</summary>
    internal Func<bool>? HasReserveForValues { get; init; }

    /// <summary>Where the keys of peer credentials come from. The simulator replaces it.</summary>
    internal Func<int, byte[]> RandomBytes { get; init; } = RandomNumberGenerator.GetBytes;

    /// <summary>Whether this is the only node of its cluster, so that no other instance is about to register.</summary>
    internal Func<bool>? IsOnlyNode { get; init; }

    /// <summary>Whether instances rely on the store to outlive the server. The server then stops if the store lacks an
    /// acknowledged write, and its host starts a new one once the generations are raised.</summary>
    internal bool HasDurableStore { get; init; }

    /// <summary>Proposes a transaction at the store member in this process, and returns its revision, or null if it was
    /// not applied. Throws <see cref="Rpc.RpcException"/> if that is unknown. Null: there is no member.</summary>
    internal Func<Rpc.Etcd.TxnRequest, Task<long?>>? WriteDirectly { get; init; }

    /// <summary>The value tables of the store member in this process. Null: there is no member.</summary>
    internal Rpc.IValueTables? ValueTables { get; init; }

    /// <summary>How many keys one command moves into a value table. The store is locked meanwhile.</summary>
    internal int KeysPerMove { get; init; } = 500;

    /// <summary>Measures the store member in this process. Null: there is none.</summary>
    internal Func<MemberReport>? ReadOwnMember { get; init; }

    /// <summary>Fetches <c>/metrics</c> from an endpoint of an external etcd, or throws
    /// <see cref="HttpRequestException"/>.</summary>
    internal Func<string, CancellationToken, Task<string>>? ReadEtcdMetrics { get; init; }

    /// <summary>The other servers, if the store is embedded.</summary>
    internal IServerPeers? Peers { get; init; }

    /// <summary>Whether the server keeps a history, and asks instances for reports. Default: false.</summary>
    public bool TakesReports { get; init; }

    /// <summary>Returns the IDs of the in-process store member and of the members it is connected to. If null, each
    /// endpoint of the store is probed.</summary>
    public Func<IReadOnlySet<ulong>>? ReachedMembers { get; init; }

    /// <summary>Returns a sentence for each member whose disk does not respond. Used when a store member runs in this
    /// process.</summary>
    public Func<CancellationToken, Task<IReadOnlyList<string>>>? DiskProblems { get; init; }

    /// <summary>On a node: returns <c>voter</c>, <c>learner</c> or <c>none</c> for an instance ID.</summary>
    public Func<string, string>? MemberOf { get; init; }

    /// <summary>Returns warnings about this server for operators. Each is a clause that follows the server's name:
    /// "lets everybody ...". Every server shows them with its deploy verdict. Default: none.</summary>
    public Func<IReadOnlyList<string>>? Warnings { get; init; }

    /// <summary>Returns what <c>divvy doctor</c> reports about this server's roles; null: it grants none.</summary>
    internal Func<RoleReport>? ReadRoles { get; init; }

    /// <summary>How long ago the server's metrics were scraped; null: never.</summary>
    internal Func<TimeSpan?>? ReadScrapeAge { get; init; }

    /// <summary>Returns one sentence for each invalid option, or an empty list.</summary>
    public IReadOnlyList<string> Validate()
    {
        var errors = new OptionErrors();
        errors.Check(
            ServerId,
            StoreLayout.IsName(ServerId),
            $"1 to {StoreLayout.MaxNameLength} letters, digits, '-', '_', '.', ':'");
        errors.Require(
            Prefix.Length == 0 || Prefix.StartsWith('/'),
            nameof(Prefix),
            $"'{Prefix}' does not start with '/': it is put before keys like /shards/");
        errors.InRange(SessionTtl, ShortestTtl, LongestTtl);
        errors.InRange(ControllerTtl, ShortestTtl, LongestTtl);
        errors.InRange(SettleDelay, TimeSpan.Zero, TimeSpan.FromMinutes(1));
        errors.InRange(PlanDelay, TimeSpan.Zero, TimeSpan.FromSeconds(1));
        errors.InRange(SendTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(1));
        errors.InRange(OpenTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(1));
        errors.InRange(MaxTransactionsInFlight, 1, 64);
        errors.InRange(MaxTransactionOperations, 8, 1024);
        errors.InRange(MaxStreams, 1, 1_000_000);
        errors.InRange(MaxEvents, 10, 100_000);
        return errors;
    }
}
