using Divvy.TestKit;

namespace Divvy.Entities.Tests.Fixtures;

/// <summary>Virtual time that is at its new reading before any timer fires, as after an outage.</summary>
internal sealed class JumpingClock : TimeProvider
{
    private readonly ManualTimeProvider timers = new();
    private long ticks;

    public JumpingClock() => ticks = timers.GetUtcNow().UtcTicks;

    public override DateTimeOffset GetUtcNow() => new(Volatile.Read(ref ticks), TimeSpan.Zero);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        timers.CreateTimer(callback, state, dueTime, period);

    public Task WaitForTimerAsync(TimeSpan left) => timers.WaitForTimerAsync(left);

    public void SetBack(TimeSpan by) => Interlocked.Add(ref ticks, -by.Ticks);

    public void Advance(TimeSpan by)
    {
        Interlocked.Add(ref ticks, by.Ticks);
        // Far enough for every timer that was armed before the jump.
        timers.Advance(by < TimeSpan.FromMinutes(1) ? by : TimeSpan.FromMinutes(1));
    }
}
