namespace Divvy.Client.Overload;

/// <summary>The clock of deadlines and waits, which every request reads several times.</summary>
internal static class CoarseTime
{
    /// <summary>Milliseconds from any origin. The system's come in steps of a few, and cost less for it.</summary>
    public static long NowMs(this TimeProvider time) => ReferenceEquals(time, TimeProvider.System)
        ? Environment.TickCount64
        : time.GetElapsedTime(0).Ticks / TimeSpan.TicksPerMillisecond;
}
