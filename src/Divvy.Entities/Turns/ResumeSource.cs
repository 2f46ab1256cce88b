using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>A turn that does nothing. Like every turn that can write, it first finishes an interrupted one.</summary>
/// <param name="isCall">A caller waits for it.</param>
internal sealed class ResumeSource(bool isCall) : ITurnSource
{
    public Invocation Invocation { get; } = new();

    public TurnIdentity Identity => new("resume", "");

    public bool IsCall => isCall;

    public bool IsUse => false;

    public bool KeepsEntity => false;

    public EntityReply? Begin(EntityTurn turn, scoped in ShardView view) => new();

    public void End(EntityTurn turn, EntityReply reply)
    {
    }
}
