using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>Background work for one <see cref="OpenShard"/>, such as the timers and messages of entities.</summary>
internal interface IShardWorker
{
    /// <summary>Whether it processes the values that are due.</summary>
    bool IsActive { get; }

    /// <summary>Called when the shard can be found by its keys.</summary>
    void Start();

    /// <summary>Called under the shard's lock when a value with a due time has been stored.</summary>
    void NoteDue(StateKey key, long dueMs);

    /// <summary>Whether <see cref="Complete"/> and <see cref="NoteStored"/> are to be called.</summary>
    bool FollowsChanges { get; }

    /// <summary>Called under the shard's lock with each transaction that changes something. It can add changes.
    /// </summary>
    void Complete(ShardTransaction transaction);

    /// <summary>Called under the shard's lock when a value has been stored or deleted.</summary>
    void NoteStored(StateKey key);

    /// <summary>Fires or cancels a timer for an operator. False: there is no such timer.</summary>
    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    Task<bool> ChangeTimerAsync(OperatorTimer order);

    /// <summary>Stores a value of an entity in the form of this build, unless it has changed since it was read. False:
    /// it had that form.</summary>
    /// <exception cref="Exception">The build cannot read the value, or the store has failed.</exception>
    Task<bool> RewriteAsync(StateKey key, StoredValue value, ValueRewriter rewriter);

    /// <summary>Stores the call of the failure handler of parked work that an operator drops. Call it before the
    /// transaction removes the work. False: the entity has ended the work already, so no handler runs.</summary>
    /// <param name="transaction">Gets the call.</param>
    /// <param name="entity">The entity that stores the work.</param>
    /// <param name="parked">The work.</param>
    /// <param name="command">See <see cref="Message.DropCommand"/>.</param>
    /// <exception cref="ShardStoreException">The call is too large, or finds no room.</exception>
    bool CallFailureHandler(ShardTransaction transaction, Address entity, Parked parked, long command);

    /// <summary>Counts or drops the matching pending work among some stored values, for an operator.</summary>
    /// <exception cref="ShardStoreException">The store has failed, or the shard has left.</exception>
    Task<OperatorResponse> ReviewAsync(OperatorPending order, IEnumerable<StateEntry> entries);

    /// <summary>Called once a second.</summary>
    void Tick();

    /// <summary>Stops the work. It can be called more than once, and before <see cref="Start"/>.</summary>
    void Close();
}
