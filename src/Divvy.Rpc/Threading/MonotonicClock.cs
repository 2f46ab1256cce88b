namespace Divvy.Rpc.Threading;

/// <summary>The time since this object was created. Hosts and servers pass it to their pure cores.</summary>
internal sealed class MonotonicClock(TimeProvider time)
{
    private readonly long origin = time.GetTimestamp();

    public TimeProvider Time => time;

    /// <summary>Rounded down.</summary>
    public long NowMs => time.GetElapsedTime(origin).Ticks / TimeSpan.TicksPerMillisecond;

    /// <summary>The wall clock, in nanoseconds since 1970.</summary>
    public long UnixNanoseconds => (time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;

    /// <summary>What the wall clock showed at an earlier value of <see cref="NowMs"/>.</summary>
    public long UnixNanosecondsAt(long pastMs)
    {
        var ago = time.GetElapsedTime(origin) - TimeSpan.FromMilliseconds(pastMs);
        return UnixNanoseconds - (ago.Ticks * TimeSpan.NanosecondsPerTick);
    }
}
