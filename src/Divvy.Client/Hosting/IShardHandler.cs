namespace Divvy.Client.Hosting;

/// <summary>Callbacks that run when an instance activates or releases a shard. One object handles all shards of a
/// host.</summary>
/// <remarks><para>Calls for one shard never overlap and occur in this order: prepare-add, add, prepare-drop, drop. Drop
/// can follow any step, for example after a cancelled preparation or a lost session. After a cancelled prepare-drop,
/// add is called again without prepare-add. Calls for different shards run concurrently, up to
/// <see cref="ShardHostOptions.MaxConcurrentHandlers"/>. Every call must return, because its shard waits for it.</para>
/// <para>A call that throws is logged and retried with exponential backoff. If prepare-add throws during a planned
/// move, another instance is chosen instead. Background work must stop when <see cref="ShardContext.OwnershipEnded"/>
/// is cancelled, and external writes must include <see cref="ShardContext.Generation"/>: a paused process can resume in
/// the middle of a write, and only the receiver can reject a stale generation.</para></remarks>
public interface IShardHandler
{
    /// <summary>Loads what the shard needs while the current owner still serves it. Always called before the first
    /// <see cref="AddAsync"/>. Stop when <paramref name="cancellationToken"/> is cancelled, which means that the call
    /// timed out or the shard is no longer assigned here.</summary>
    ValueTask PrepareAddAsync(ShardContext shard, CancellationToken cancellationToken) => ValueTask.CompletedTask;

    /// <summary>Activates the shard, which this instance now owns. Requests are admitted when this returns.</summary>
    /// <param name="shard">The shard. Its generation is the fencing token for all writes.</param>
    /// <param name="state">The result of the previous owner's <see cref="PrepareDropAsync"/>. Null if it returned no
    /// state, the transfer failed, or it crashed; in that case, load from storage.</param>
    /// <param name="cancellationToken">Cancelled when the call times out or the shard is lost.</param>
    ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken) =>
        ValueTask.CompletedTask;

    /// <summary>Activates a shard that was split or merged from shards that this instance served. Called instead of
    /// <see cref="AddAsync"/>, when the number of shards grows, and in namespaces with the <c>ranges</c> layout.
    /// <see cref="PrepareDropAsync"/> has run for each former shard, which is dropped after all of its successors are
    /// activated. A <c>fixed</c> namespace grows only if its handlers implement this method.</summary>
    /// <param name="shard">The new shard. Take over the state that belongs to its range.</param>
    /// <param name="former">The shards that it inherits keys from.</param>
    /// <param name="cancellationToken">Cancelled when the call times out or the shard is lost.</param>
    /// <remarks>The default implementation calls <see cref="AddAsync"/> without state, which suits applications that
    /// save their state in <see cref="PrepareDropAsync"/>. If the former owner crashes during the split or merge, the
    /// new shard is added the same way, so state that exists only in memory is lost.</remarks>
    ValueTask InheritAsync(
        ShardContext shard, IReadOnlyList<FormerShard> former, CancellationToken cancellationToken) =>
        AddAsync(shard, null, cancellationToken);

    /// <summary>Prepares to release the shard after its last request has completed. Stop background work, save state,
    /// and return the state to transfer. The next owner is activated after this returns, and
    /// <see cref="ShardContext.OwnershipEnded"/> is cancelled only then. It also runs in a graceful stop without a
    /// next owner. If it throws, the shard stays, so start the work again first.</summary>
    ValueTask<HandOver?> PrepareDropAsync(ShardContext shard, CancellationToken cancellationToken) =>
        ValueTask.FromResult<HandOver?>(null);

    /// <summary>Releases the shard. Discard its in-memory state.</summary>
    ValueTask DropAsync(ShardContext shard, CancellationToken cancellationToken) => ValueTask.CompletedTask;
}
