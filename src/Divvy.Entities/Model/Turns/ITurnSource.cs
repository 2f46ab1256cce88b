using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Records;

namespace Divvy.Entities;

/// <summary>The call, message or timer that causes a turn. It decides whether the method runs, and adds the values that
/// keep it from taking effect again.</summary>
internal interface ITurnSource
{
    /// <summary>Known after <see cref="Begin"/> has returned null.</summary>
    Invocation Invocation { get; }

    /// <summary>Known after <see cref="Begin"/> has returned null.</summary>
    TurnIdentity Identity { get; }

    /// <summary>Whether the application waits for the turn. Otherwise Divvy retries it until it has run.</summary>
    bool IsCall => false;

    /// <summary>Whether the turn empties an outbox or ends an effect, which other entities may be waiting for.
    /// </summary>
    bool IsMessage => false;

    /// <summary>The request, if its caller keeps the journal of its first attempt; otherwise null.</summary>
    EntityRequest? JournalHolder => null;

    /// <summary>Whether later turns of its lane may have run before it.</summary>
    bool HasLeftLane => false;

    /// <summary>More turns will probably follow, so the object stays in memory.</summary>
    bool KeepsEntity => true;

    /// <summary>The entities that wait for the turn.</summary>
    IEnumerable<string> Chain => [];

    /// <summary>The W3C parent of the turn's span; null: the current one.</summary>
    string? Trace => null;

    /// <summary>For how long the turn can run again; null: without a limit.</summary>
    TimeSpan? RerunWindow(EntityOptions options) => null;

    /// <summary>The value that must be stored with the turn's journal so that the journal is deleted one day; null:
    /// the journal expires, or is deleted with its message or timer.</summary>
    (string Name, StoredValue Value)? MarkOf(EntityTurn turn) => null;

    /// <summary>Null: the method runs. Otherwise the reply.</summary>
    EntityReply? Begin(EntityTurn turn, scoped in ShardView view);

    /// <summary>The method has ended. After a failure, the turn's changes were discarded.</summary>
    void End(EntityTurn turn, EntityReply reply);
}
