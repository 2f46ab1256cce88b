using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.Records;

namespace Divvy.Entities.Turns;

/// <summary>A timer that may be due (E7 in docs/design/entities.md). The stored timer alone decides, once the turn has
/// begun. So a firing that was queued before the timer was cancelled, replaced or fired has no effect.</summary>
internal sealed class TimerSource(string name) : ITurnSource
{
    private StoredTimer timer = null!;

    public Invocation Invocation => timer.Message.Invocation;

    public TurnIdentity Identity => TurnIdentity.OfTimer(name, timer);

    /// <summary>A backlog of timers would otherwise take the memory of the entities that are being called.</summary>
    public bool KeepsEntity => timer?.Schedule is not null;

    /// <summary>The occurrences of a recurring timer would make one endless trace.</summary>
    public string? Trace => timer.Schedule is null && timer.Message.Trace is not "" ? timer.Message.Trace : null;

    public EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
    {
        var (context, key) = (turn.Context, turn.KeyOf(ValueNames.Timer, name));
        var now = context.Now;
        if (view.Ahead(key) is not { } stored || stored.DueMs > context.NowMs)
            return new();
        timer = StoredTimer.Parser.ParseFrom(stored.Bytes);
        if (now < TimerPolicy.DueOf(timer))
            return new();
        if (timer.IsJob && !context.Jobs.Any(job => (job.Entity.Type, job.Entity.Key) == (turn.Type, turn.Key)))
        {
            turn.Changes.Delete(ValueNames.Timer, name);
            return new();
        }

        // Before the method, which may cancel or replace it.
        Advance(turn, now);
        if (TimerPolicy.IsSkipped(timer, now))
            return new();
        if (timer.Message.Attempts == 0)
            EntityTelemetry.Fires(turn, now - TimerPolicy.DueOf(timer));
        return null;
    }

    public void End(EntityTurn turn, EntityReply reply)
    {
        if (reply.IsDone)
            return;
        var now = turn.Context.Now;
        if (Parking.RetryDelayMs(turn, timer.Message, reply) is { } delayMs)
        {
            var failed = FailedAttempts.Add(timer.Message, reply, turn.Context.NowMs);
            turn.Changes.SetTimer(name, new(timer) { Message = failed }, now.AddMilliseconds(delayMs));
            return;
        }

        var origin = timer.Schedule is null ? $"timer {name}" : $"timer {name}, due {Identity.DueAt:u}";
        if (!Parking.TryHandOver(turn, timer.Message, reply, new() { Type = turn.Type, Key = turn.Key }))
            Parking.Park(turn, Parking.IdOf(Identity.Id), timer.Message, reply, origin);
        Advance(turn, now);
    }

    private void Advance(EntityTurn turn, DateTimeOffset now)
    {
        if (TimerPolicy.Next(timer, now) is not { } next)
        {
            turn.Changes.Delete(ValueNames.Timer, name);
            return;
        }

        var following = new StoredTimer(timer) { DueTicks = next.UtcTicks, ShiftedTicks = 0 };
        following.Message.Attempts = 0;
        following.Message.Error = "";
        following.Message.FirstFailedMs = 0;
        // After the clock was set back, due times can repeat, but the identities of occurrences must not.
        if (timer.ShiftedTicks > 0)
            following.Message.Position = ValueNames.Position(turn.Context.Transport.Random.NextInt64());
        turn.Changes.SetTimer(name, following, next);
    }
}
