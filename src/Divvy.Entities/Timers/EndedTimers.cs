using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>Keeps what a turn would otherwise lose when it replaces or cancels timers, or deletes its entity: an
/// occurrence that is half done (E33 in docs/design/entities.md), and those of a schedule that are due (E34).</summary>
/// <param name="turn">The turn, whose method has ended.</param>
/// <param name="changes">Its changes.</param>
internal readonly struct EndedTimers(EntityTurn turn, TurnChanges changes)
{
    /// <summary>Adds the consequences to the turn's changes.</summary>
    public void Settle()
    {
        var ended = changes.EndedTimers;
        if (changes.DeletesEntity)
        {
            foreach (var name in ListTimersIfAnyHasRun().Where(name => !ended.ContainsKey(name)))
                Settle(name, WorkInput.Delete, next: null);
        }

        foreach (var (name, (input, next)) in ended)
            Settle(name, input, input == WorkInput.Replace && !changes.DeletesEntity ? next : null);
    }

    private static (StoredTimer, long, bool)? Following(TimerSource own) => own.Following is { } timer
        ? (timer, TimerPolicy.DueOf(timer).ToUnixTimeMilliseconds(), false)
        : null;

    private List<string> ListTimersIfAnyHasRun()
    {
        var prefix = turn.KeyOf(ValueKind.Timer);
        using var view = turn.Shard.View();
        return view.ListAhead(turn.KeyOf(ValueKind.Run)).Count == 0
            ? []
            : [.. view.ListAhead(prefix).Select(one => one.Name[prefix.Name.Length..]).Except([EntityJob.TimerName])];
    }

    private void Settle(string name, WorkInput input, StoredTimer? next)
    {
        var own = turn.Source is TimerSource firing && firing.Name == name ? firing : null;
        if ((own is null ? Read(name) : Following(own)) is not var (timer, wakeMs, isHalfDone))
            return;
        var replacement = new TimerReplacement(turn.Context.Now, IsRenewal: own is not null);
        if (next is not null && replacement.TryKeep(timer, next, isHalfDone))
        {
            changes.SetDue(ValueKind.Timer, name, timer, wakeMs);
            return;
        }

        if (!isHalfDone)
            return;
        new TimerSource(name, timer).Abandon(turn, input);
        // The deletion would keep a timer that still has its journal.
        if (changes.DeletesEntity)
            changes.Delete(ValueKind.Timer, name);
    }

    private (StoredTimer Timer, long WakeMs, bool IsHalfDone)? Read(string name)
    {
        using var view = turn.Shard.View();
        if (view.Ahead(turn.KeyOf(ValueKind.Timer, name)) is not { } stored)
            return null;
        var timer = StoredTimer.Parser.ParseFrom(stored.Memory.Span);
        return (timer, stored.DueMs.GetValueOrDefault(), TimerSource.HasJournal(turn, view, name, timer));
    }
}
