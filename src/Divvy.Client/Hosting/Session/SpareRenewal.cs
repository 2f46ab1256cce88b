using Divvy.Core.Identity;
using Divvy.Rpc.Threading;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Hosting.Session;

/// <summary>Renews a host's session when heartbeats are late, on a dedicated thread.</summary>
/// <remarks>Heartbeats share the thread pool with the application. While the pool is starved, they wait behind its
/// other work until the session is over, and with it the shards' state. This thread needs nothing of the pool. It
/// renews only for a while after the last heartbeat, because a process whose pool never recovers has to lose its
/// shards.</remarks>
internal sealed class SpareRenewal(HostShell shell, IBlockingRenewer renewer, ILogger logger, CancellationToken stopped)
{
    /// <summary>For how many times a session's time it goes on without a heartbeat.</summary>
    public const int LongestTtls = 3;

    /// <summary>How often it renews at least, so that its code and its connection are ready when they are needed.
    /// </summary>
    private const long KeepOpenMs = 30_000;

    private const long RetryMs = 100;

    /// <summary>How often it looks at the machine's load, and asks for an extension that it expects.</summary>
    private const long WatchMs = 200;

    /// <summary>More hosts than this share threads. A thousand hosts in one process would otherwise answer one pause
    /// with so many threads and requests that they cause the next.</summary>
    private const int MaxThreads = 8;

    private static readonly Lazy<TimerThread>[] threads =
        [.. Enumerable.Range(0, MaxThreads).Select(_ => new Lazy<TimerThread>(() => new("divvy session")))];

    private static int started;
    private static int running;

    private long usedAtMs = long.MinValue / 2;
    private long reportedBeatMs = long.MinValue;

    /// <inheritdoc cref="MachineLoad.ExpectedPause"/>
    public Func<TimeSpan> ExpectedPause { get; init; } = MachineLoad.ExpectedPause;

    /// <summary>An extension of the session does not prolong it.</summary>
    private long LongestMs => LongestTtls * shell.RegisteredTtlMs;

    /// <summary>Hosts that share threads look at the load less often.</summary>
    private static long LongestSleepMs => WatchMs * (1 + (Volatile.Read(ref running) / MaxThreads));

    public void Start()
    {
        Interlocked.Increment(ref running);
        var thread = threads[(uint)Interlocked.Increment(ref started) % threads.Length].Value;
        ITimer? timer = null;
        timer = thread.CreateTimer(_ => Run(timer!), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    /// <summary>How long one server may take: another one has to have its turn.</summary>
    public static TimeSpan TimeoutFor(long leftMs, long ttlMs) =>
        TimeSpan.FromMilliseconds(Math.Max(100, Math.Min(leftMs / 2, ttlMs / 4)));

    private void Run(ITimer timer)
    {
        if (stopped.IsCancellationRequested)
        {
            Interlocked.Decrement(ref running);
            timer.Dispose();
            renewer.Dispose();
            return;
        }
        var delayMs = RetryMs;
        try
        {
            delayMs = Math.Max(10, Look());
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // On this thread it would end the application. The next attempt may succeed.
        }
        timer.Change(TimeSpan.FromMilliseconds(delayMs), Timeout.InfiniteTimeSpan);
    }

    /// <summary>Renews if that is due; in how many milliseconds to look again.</summary>
    private long Look()
    {
        var (session, ttlMs, leftMs) = shell.Read(
            machine => (machine.Session, machine.TtlMs, machine.DeadlineMs - shell.NowMs));
        if (session.IsNone || ttlMs <= 0 || leftMs <= 0 || shell.NowMs - shell.BeatAtMs > LongestMs)
            return 500;
        var pause = ExpectedPause();
        shell.Pace.NoteDelay((long)pause.TotalMilliseconds, ttlMs, shell.NowMs);

        // A long pause can begin at any moment, so the extension (R33) is not left to the next regular renewal.
        var extendedMs = shell.Believe((long)PauseEstimate.ExtendedTtl.TotalMilliseconds);
        var awaitsExtension = pause >= PauseEstimate.ExtendsFrom && ttlMs < extendedMs;

        // Heartbeats keep it above that, unless one is late.
        var spareMs = leftMs - (shell.Pace.IsHurried(shell.NowMs) ? 3 * ttlMs / 4 : ttlMs / 2);
        var idleMs = shell.NowMs - usedAtMs;
        if (spareMs > 0 && idleMs < KeepOpenMs && !awaitsExtension)
            return Math.Min(spareMs, LongestSleepMs);
        shell.Pace.NoteDelay(shell.NowMs - shell.BeatAtMs - (ttlMs / HeartbeatPace.Calm), ttlMs, shell.NowMs);
        // Giving up costs the connection, and is of use only where another server can be asked.
        var timeout = renewer.HasAlternatives ? TimeoutFor(leftMs, ttlMs) : TimeSpan.FromMilliseconds(leftMs);
        var sentMs = usedAtMs = shell.NowMs;
        if (!TryRenew(session, timeout))
            return RetryMs;
        ReportOnce(ttlMs);
        return sentMs + Math.Min(ttlMs / 8, LongestSleepMs) - shell.NowMs;
    }

    private bool TryRenew(SessionId session, TimeSpan timeout)
    {
        // Timed before it is sent: the renewal it asks for cannot be older (R18).
        var number = shell.Drive((machine, now) => machine.HeartbeatSent(now));
        if (renewer.Renew(session, timeout, stopped) is not { } granted)
            return false;
        var ttlMs = shell.Believe((long)granted.TotalMilliseconds);
        return shell.Drive((machine, now) => machine.HeartbeatAcked(session, number, ttlMs, now));
    }

    /// <summary>Warns when the session would have been lost without this thread.</summary>
    private void ReportOnce(long ttlMs)
    {
        var beatMs = shell.BeatAtMs;
        if (shell.NowMs - beatMs < ttlMs || beatMs == reportedBeatMs)
            return;
        reportedBeatMs = beatMs;
        logger.HeartbeatsLate(shell.Instance.Value, shell.NowMs - beatMs, LongestMs);
    }
}
