using Divvy.Client.Storage;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>Keeps what a turn would otherwise lose when it replaces or cancels timers, or deletes its entity: an
/// occurrence that is half done (E33 in docs/design/entities.md), and those of a schedule that are due (E34).</summary>
/// <param name="turn">The turn, whose method has ended.</param>
/// <param name="changes">Its changes.</param>
internal readonly struct EndedTimers(EntityTurn turn, TurnChanges changes)
{
    /// <summary>Adds the consequences to the turn's changes.</summary>
    /// <exception cref="ShardStoreException">More occurrences are due than a turn can send messages.</exception>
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
        var now = turn.Context.Now;
        var isSchedule = timer.Schedule is not null && next?.Schedule is not null;
        if (isSchedule && (isHalfDone || TimerPolicy.DueOf(timer) <= now) && TryKeep(name, timer, wakeMs, next!, own))
            return;
        if (isHalfDone)
            new TimerSource(name, timer).Abandon(turn, input);
        if (isSchedule)
            SendDue(name, isHalfDone ? TimerPolicy.Advance(timer, now) : timer, next!);
    }

    private static (StoredTimer, long, bool)? Following(TimerSource own) => own.Following is { } timer
        ? (timer, TimerPolicy.DueOf(timer).ToUnixTimeMilliseconds(), false)
        : null;

    private (StoredTimer Timer, long WakeMs, bool IsHalfDone)? Read(string name)
    {
        using var view = turn.Shard.View();
        if (view.Ahead(turn.KeyOf(ValueKind.Timer, name)) is not { } stored)
            return null;
        var timer = StoredTimer.Parser.ParseFrom(stored.Memory.Span);
        return (timer, stored.DueMs.GetValueOrDefault(), TimerSource.HasJournal(turn, view, name, timer));
    }

    /// <summary>The same schedule continues if the call is the same too, or if its own method renews it.</summary>
    private bool TryKeep(string name, StoredTimer timer, long wakeMs, StoredTimer next, TimerSource? own)
    {
        if (!timer.Schedule.Equals(next.Schedule) || (own is null && !IsSameCall(timer.Message, next.Message)))
            return false;
        timer.Message.Invocation = next.Message.Invocation;
        timer.Message.OnFailure = next.Message.OnFailure;
        changes.SetDue(ValueKind.Timer, name, timer, wakeMs);
        return true;
    }

    private static bool IsSameCall(Message first, Message second)
    {
        var one = first.Invocation;
        var other = second.Invocation;
        return one.ToReceiptHash() == other.ToReceiptHash()
            && one.Context?.Tenant == other.Context?.Tenant
            && one.Context?.User == other.Context?.User;
    }

    /// <summary>The occurrences that were due before the new schedule begins become messages to the entity.</summary>
    private void SendDue(string name, StoredTimer? timer, StoredTimer next)
    {
        var now = turn.Context.Now;
        // A job's former method may no longer exist.
        if (timer is { IsJob: true } && timer.Message.Invocation.Method != next.Message.Invocation.Method)
            return;
        for (; timer is not null; timer = TimerPolicy.Advance(timer, now))
        {
            var due = TimerPolicy.DueOf(timer);
            if (due > now || due >= TimerPolicy.DueOf(next))
                return;
            if (TimerPolicy.IsSkipped(timer, now))
                continue;
            var message = new Message
            {
                Invocation = timer.Message.Invocation,
                OnFailure = timer.Message.OnFailure,
                Incarnation = timer.Message.OnFailure is null ? 0 : turn.Incarnation,
                Cause = Causes.OfOccurrence(timer),
                Occurrence = new() { Timer = name, DueTicks = timer.DueTicks, TimeZone = timer.Schedule.TimeZone },
            };
            changes.Send(new() { Receiver = new() { Type = turn.Type, Key = turn.Key }, Message = message });
        }
    }
}
