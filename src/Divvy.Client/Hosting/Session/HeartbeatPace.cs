namespace Divvy.Client.Hosting.Session;

/// <summary>How often a session is renewed. Reads no clock; thread-safe.</summary>
/// <remarks>A process may stand still for the session's time less the age of its last renewal. So where heartbeats are
/// seen to be late, as on a machine whose processors are taken, they go more often for a while: a killed process is
/// found within the same TTL, and a busy one has nearly all of it.</remarks>
internal sealed class HeartbeatPace
{
    /// <summary>Heartbeats in one TTL: one may be lost before the session's time runs out.</summary>
    public const int Calm = 3;

    private const int Hurried = 12;
    private const int HurriedForTtls = 3;

    /// <summary>More than a collection or the compiler takes on a machine that has time.</summary>
    private const long LateMs = 150;

    private long hurriedUntilMs = long.MinValue;

    /// <summary>A heartbeat, or its answer, is so late.</summary>
    public void NoteDelay(long delayMs, long ttlMs, long nowMs)
    {
        if (delayMs > LateMs)
            Volatile.Write(ref hurriedUntilMs, nowMs + (HurriedForTtls * ttlMs));
    }

    public bool IsHurried(long nowMs) => nowMs < Volatile.Read(ref hurriedUntilMs);

    public TimeSpan Interval(long ttlMs, long nowMs) =>
        TimeSpan.FromMilliseconds(ttlMs) / (IsHurried(nowMs) ? Hurried : Calm);
}
