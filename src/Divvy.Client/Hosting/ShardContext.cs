using Divvy.Client.Containment;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Client.Hosting;

/// <summary>Describes the shard that a handler is called for. Immutable.</summary>
public sealed class ShardContext
{
    internal ShardContext()
    {
    }

    public required string Namespace { get; init; }

    public required ShardId Shard { get; init; }

    /// <summary>The shard's key hash range.</summary>
    public required HashRange Range { get; init; }

    /// <summary>The fencing token, valid from <see cref="IShardHandler.AddAsync"/> on. Include it in every write for
    /// the shard. During preparation, it is still the current owner's generation.</summary>
    public required Generation Generation { get; init; }

    /// <summary>The attempt number. It starts at 1 and increases with each retry.</summary>
    public required int Attempt { get; init; }

    /// <summary>A human-readable reason why the shard is added or dropped.</summary>
    public required string Reason { get; init; }

    /// <summary>Cancelled when the shard is released, its preparation is cancelled, or the session expires. With
    /// several handlers, the token that <see cref="IShardHandler.AddAsync"/> has got is also cancelled when that call
    /// is rolled back.</summary>
    public required CancellationToken OwnershipEnded { get; init; }

    internal StandingLoads? Loads { get; init; }

    internal Action<string?>? Progress { get; init; }

    /// <summary>Sends the ShardStore's note to the next owner, and never fails; null: there is no next owner.</summary>
    internal Func<byte[], Task>? SendStoreNote { get; init; }

    /// <summary>Null: the context is not that of a handler's call.</summary>
    internal CrashGuard? Guard { get; init; }

    /// <summary>Whether the session's deadline has passed, which the host may not have noticed yet.</summary>
    internal Func<bool> HasSessionExpired { get; init; } = () => false;

    /// <summary>Returns a token that is cancelled at the same moment as <see cref="OwnershipEnded"/>, or with the one
    /// that it is given. Null: the context is not that of a handler's call.</summary>
    internal Func<CancellationToken, CancellationToken>? LinkOwnership { get; init; }

    /// <summary>Reports that <see cref="IShardHandler.PrepareAddAsync"/>, <see cref="IShardHandler.AddAsync"/> or
    /// <see cref="IShardHandler.InheritAsync"/> is making progress. This restarts its timeout, so it is cancelled only
    /// if it stalls. Inexpensive and thread-safe. It has no effect in other methods.</summary>
    /// <param name="status">Progress text for the log, the health check and the shard list.</param>
    public void ReportProgress(string? status = null) => Progress?.Invoke(status);

    /// <summary>Reports load that requests do not show, such as background work or memory, so that the planner balances
    /// it too. The value applies until the next call, or until this instance releases the shard. Inexpensive and
    /// thread-safe, and you can keep the context to call it later.</summary>
    /// <param name="load">0 to one billion, in a unit that is the same for all shards of the namespace. Less than 1 for
    /// a whole instance counts as little.</param>
    /// <exception cref="ArgumentOutOfRangeException">The load is outside that range, or not a number.</exception>
    public void ReportLoad(double load)
    {
        if (load is not (>= 0 and <= 1e9))
            throw new ArgumentOutOfRangeException(nameof(load), load, "A load must be 0 to one billion.");
        Loads?.Report(Shard, load, OwnershipEnded);
    }

    public override string ToString() => $"{Namespace}/{Shard} generation {Generation}";

    /// <summary>The same context, whose ownership also ends with a token.</summary>
    internal ShardContext EndingWith(CancellationToken rolledBack) => LinkOwnership is null ? this : new()
    {
        Namespace = Namespace,
        Shard = Shard,
        Range = Range,
        Generation = Generation,
        Attempt = Attempt,
        Reason = Reason,
        OwnershipEnded = LinkOwnership(rolledBack),
        Loads = Loads,
        Progress = Progress,
        SendStoreNote = SendStoreNote,
        Guard = Guard,
        HasSessionExpired = HasSessionExpired,
    };
}
