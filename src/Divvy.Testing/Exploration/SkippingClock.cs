using System.Diagnostics;

namespace Divvy.Testing;

/// <summary>A clock that runs, and can also skip ahead. So a scenario that waits for a retry by itself does not hang,
/// and code that runs again never reads the same time. Its timers ignore the skips. Thread-safe.</summary>
/// <param name="origin">A test's clock, which stands still; null: the system's.</param>
internal sealed class SkippingClock(TimeProvider? origin) : TimeProvider
{
    private readonly long start = Stopwatch.GetTimestamp();
    private long skippedTicks;

    public override TimeZoneInfo LocalTimeZone => (origin ?? System).LocalTimeZone;

    public long NowMs => GetUtcNow().ToUnixTimeMilliseconds();

    public override DateTimeOffset GetUtcNow()
    {
        var now = origin is null ? System.GetUtcNow() : origin.GetUtcNow() + Stopwatch.GetElapsedTime(start);
        return now.AddTicks(Interlocked.Read(ref skippedTicks));
    }

    public void Skip(TimeSpan time) => Interlocked.Add(ref skippedTicks, time.Ticks);
}
