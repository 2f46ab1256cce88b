using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>An operator's order to drop the due occurrences of a timer. It runs no method, but is a turn, so that no
/// occurrence is both fired and handed to its failure handler.</summary>
internal sealed class TimerDropSource(string name, PendingSelection selection) : ITurnSource
{
    private TimerSource? occurrence;

    public Invocation Invocation { get; } = new();

    public TurnIdentity Identity => occurrence?.Identity ?? new(name, "");

    /// <summary>So the handler has the cause that it would have after a last attempt.</summary>
    public ByteString Cause => occurrence?.Cause ?? ByteString.Empty;

    public bool KeepsEntity => false;

    public WorkStep Step { get; private set; } = WorkStep.Keep;

    /// <summary>Why the timer is selected but is not dropped; null: that is not the case.</summary>
    public string? Obstacle { get; private set; }

    public bool HasSuccessorTakenOver { get; private set; }

    public EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
    {
        if (view.Ahead(turn.KeyOf(ValueKind.Timer, name)) is not { } stored)
            return new();
        var timer = StoredTimer.Parser.ParseFrom(stored.Bytes);
        if (selection.Select(turn.Type, timer) is not { Group.State: not WorkGroup.Scheduled })
            return new();
        // An interrupted turn must find its entity as it has left it (E33 in docs/design/entities.md).
        var isHalfDone = TimerSource.HasJournal(turn, view, name, timer)
            || view.Ahead(BegunMark.KeyOf(turn)) is not null;
        occurrence = new(name, timer);
        Step = occurrence.Drop(turn, selection.Until, isHalfDone, selection.SkipsHandler);
        HasSuccessorTakenOver = timer.Successor is not null && ReferenceEquals(occurrence.Following, timer.Successor);
        Obstacle = Step switch
        {
            WorkStep.Keep => $"The timer '{name}' or another turn is half done, and has to finish first.",
            WorkStep.Park => $"The timer '{name}' is now parked, because the call of its failure handler is too large.",
            _ => null,
        };
        return new();
    }

    public void End(EntityTurn turn, EntityReply reply)
    {
    }
}
