using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>The call, message or timer that causes a turn. It decides whether the method runs, and adds the values that
/// keep it from taking effect again.</summary>
internal interface ITurnSource
{
    /// <summary>Known after <see cref="Begin"/> has returned null.</summary>
    Invocation Invocation { get; }

    /// <summary>Known after <see cref="Begin"/> has returned null.</summary>
    TurnIdentity Identity { get; }

    /// <summary>What the turn's identifier is derived from (<see cref="Causes"/>); empty: its identity is.</summary>
    ByteString Cause => ByteString.Empty;

    /// <summary>Tells apart the calls that use one key with different arguments; empty: there can be none.</summary>
    ByteString Content => ByteString.Empty;

    /// <summary>False: a turn with another cause can have the same identity and seed.</summary>
    bool HasUniqueIdentity => true;

    /// <summary>Tells the turn from an earlier one with the same identity; 0: there can be none.</summary>
    long Seed => 0;

    /// <summary>Why the seed is not stored, so that the turn can have no identifier; null: it can.</summary>
    ShardStoreException? SeedFailure => null;

    /// <summary>Whether the application waits for the turn. Otherwise Divvy retries it until it has run.</summary>
    bool IsCall => false;

    /// <summary>Whether the turn empties an outbox or ends an effect, which other entities may be waiting for.
    /// </summary>
    bool IsMessage => false;

    /// <summary>Whether the turn puts off the expiry of its entity.</summary>
    bool IsUse => IsCall;

    /// <summary>The only incarnation that the turn can change; null: the current one.</summary>
    long? Incarnation => null;

    /// <summary>Who has sent the stored work, as operators see it; null: it is not stored work.</summary>
    string? Origin => null;

    /// <summary>The effect whose outcome the turn handles.</summary>
    Guid? EffectId => null;

    /// <summary>The due time of a timer's occurrence, in the zone of its schedule.</summary>
    DateTimeOffset? DueAt => null;

    /// <summary>The journal that an earlier version has left with the caller; empty: there is none.</summary>
    ByteString CallersJournal => ByteString.Empty;

    /// <summary>Whether later turns of its lane may have run before it.</summary>
    bool HasLeftLane => false;

    /// <summary>Separates its receipts from those of other turns of its lane, which can be half done meanwhile. Empty:
    /// there are none.</summary>
    string Sublane => "";

    /// <summary>More turns will probably follow, so the object stays in memory.</summary>
    bool KeepsEntity => true;

    /// <summary>The entities that wait for the turn.</summary>
    IEnumerable<string> Chain => [];

    /// <summary>The W3C parent of the turn's span; null: the current one.</summary>
    string? Trace => null;

    /// <summary>For how long the turn can run again; null: without a limit.</summary>
    TimeSpan? RerunWindow(EntityOptions options) => null;

    /// <summary>The request that runs the turn again after an interruption. Only turns with a method need one.
    /// </summary>
    EntityRequest ToRequest(EntityTurn turn) => throw new NotSupportedException();

    /// <summary>Adds what must be stored together with a page of the turn's journal.</summary>
    void StoreWithJournal(EntityTurn turn, ShardTransaction transaction)
    {
    }

    /// <summary>Stores what must be durable before the method runs, while the turn waits in its queue; null: nothing.
    /// </summary>
    Task? PrepareAsync(EntityTurn turn) => null;

    /// <summary>Null: the method runs. Otherwise the reply.</summary>
    EntityReply? Begin(EntityTurn turn, scoped in ShardView view);

    /// <summary>The turn has used something that depends on its seed, and that can leave before its commit.</summary>
    void NoteSeedUse()
    {
    }

    /// <summary>The turn has left its queue, and needs nothing that <see cref="PrepareAsync"/> has loaded.</summary>
    void Release()
    {
    }

    /// <summary>Call it in each transaction of the turn.</summary>
    /// <exception cref="ShardStoreException">An operator has dropped the work since the turn began.</exception>
    void ThrowIfDropped(EntityTurn turn, ShardTransaction transaction)
    {
    }

    /// <summary>The method has ended. After a failure, the turn's changes were discarded.</summary>
    void End(EntityTurn turn, EntityReply reply);
}
