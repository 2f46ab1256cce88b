namespace Divvy.Client.Overload;

/// <summary>The clock of deadlines and waits, which every request reads several times.</summary>
internal static class CoarseTime
{
    /// <summary>Milliseconds from any origin. The system's clock is cheap to read, but advances a few
    /// milliseconds at a time. So sessions use the exact <c>MonotonicClock</c> instead.</summary>
    public static long NowMs(this TimeProvider time) => ReferenceEquals(time, TimeProvider.System)
        ? Environment.TickCount64
        : time.GetElapsedTime(0).Ticks / TimeSpan.TicksPerMillisecond;
}
