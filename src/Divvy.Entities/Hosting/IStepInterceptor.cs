using Divvy.Client.Storage;
using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>Lets a test follow turns and effects, and inject faults between them. Thread-safe.</summary>
internal interface IStepInterceptor
{
    /// <summary>Completes when a turn that no call has caused, such as that of a message, may start.</summary>
    Task BeforeWorkAsync();

    /// <summary>A caller begins to wait for an outcome, and so for the work that brings it about. The wait ends when
    /// <paramref name="ended"/> is cancelled.</summary>
    void NoteWait(CancellationToken ended);

    /// <summary>Names the turn that a transaction belongs to. It is called under the shard's lock.</summary>
    void NoteTurn(EntityTurn turn, bool hasFailed, ChangeSet changes);

    /// <summary>Returns the outcome of an attempt, whose method <paramref name="invoke"/> runs.
    /// <paramref name="closed"/> is cancelled when the shard has left.</summary>
    Task<EntityReply> AttemptAsync(
        EffectRun run, Type effectClass, EffectMethod method, Func<Task<EntityReply>> invoke, CancellationToken closed);
}
