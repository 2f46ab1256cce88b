using System.Buffers.Text;
using Microsoft.Win32.SafeHandles;

namespace Divvy.Rpc.Threading;

/// <summary>Reads how oversubscribed this machine is. Only Linux reports it. Thread-safe.</summary>
internal static class MachineLoad
{
    /// <summary>Just under Raft's default heartbeat interval, so that each of its ticks takes a sample.</summary>
    private const long SampleIntervalMs = 90;

    /// <summary>The expected pause from which <see cref="UrgentThreads"/> get short slices.</summary>
    private static readonly TimeSpan shortSlicesFrom = TimeSpan.FromSeconds(0.5);

    private static readonly Lock sampling = new();
    private static readonly PauseEstimate estimate = new();
    private static readonly (SafeFileHandle File, int Processors)? source = Open();
    private static long sampledAtMs;
    private static long pauseTicks;

    /// <summary>The time to add to a timeout before a silent process counts as failed. It is zero on a machine that is
    /// merely busy. Never blocks.</summary>
    public static TimeSpan ExpectedPause()
    {
        if (source is var (file, processors) && sampling.TryEnter())
        {
            try
            {
                SampleIfDue(file, processors);
            }
            finally
            {
                sampling.Exit();
            }
        }

        return TimeSpan.FromTicks(Volatile.Read(ref pauseTicks));
    }

    /// <summary>Returns the runnable threads in a line of <c>/proc/loadavg</c>, such as the 3 of
    /// <c>0.20 0.18 0.12 3/80 11206</c>. Returns 0 for any other text.</summary>
    public static int ParseRunnable(ReadOnlySpan<byte> line)
    {
        var beforeSlash = line[..Math.Max(0, line.IndexOf((byte)'/'))];
        var field = beforeSlash[(beforeSlash.LastIndexOf((byte)' ') + 1)..];
        return Utf8Parser.TryParse(field, out int count, out _) ? Math.Max(0, count) : 0;
    }

    private static void SampleIfDue(SafeFileHandle file, int processors)
    {
        var nowMs = Environment.TickCount64;
        if (nowMs - sampledAtMs < SampleIntervalMs)
            return;
        sampledAtMs = nowMs;
        var pause = estimate.Update((double)ReadRunnable(file) / processors, TimeSpan.FromMilliseconds(nowMs));
        Volatile.Write(ref pauseTicks, pause.Ticks);
        UrgentThreads.Shared.UseShortSlices(pause >= shortSlicesFrom);
    }

    private static int ReadRunnable(SafeFileHandle file)
    {
        Span<byte> line = stackalloc byte[128];
        try
        {
            return ParseRunnable(line[..RandomAccess.Read(file, line, 0)]);
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <summary>The load is that of the whole machine, so the processors are too, whatever a container may use.
    /// </summary>
    private static (SafeFileHandle, int)? Open()
    {
        if (!OperatingSystem.IsLinux())
            return null;
        try
        {
            var processors = File.ReadLines("/proc/stat").Count(line => line is ['c', 'p', 'u', not ' ', ..]);
            return processors > 0 ? (File.OpenHandle("/proc/loadavg", share: FileShare.ReadWrite), processors) : null;
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
