namespace Divvy.Store.Metrics;

/// <summary>What the write-ahead log does.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WalMetrics
{
    /// <summary>Few enough that an idle member soon forgets a disk that was slow.</summary>
    private const int KeptSyncs = 64;

    private readonly Histogram synced = new(
        "etcd_disk_wal_fsync_duration_seconds",
        "The latency distributions of fsync called by WAL.",
        Buckets.Exponential(0.001, 2, 14));
    private readonly Counter written = new(
        "etcd_disk_wal_write_bytes_total", "Total number of bytes written in WAL.", MetricKind.Gauge);
    private readonly TimeSpan[] recent = new TimeSpan[KeptSyncs];
    private long syncs;

    /// <summary>The log was made durable.</summary>
    public void Synced(TimeSpan elapsed)
    {
        synced.Observe(elapsed.TotalSeconds);
        recent[(Interlocked.Increment(ref syncs) - 1) % KeptSyncs] = elapsed;
    }

    /// <summary>The durations of the last 64 syncs, in no particular order. Unlike the histogram, they show a disk that
    /// became slow after a long uptime.</summary>
    public TimeSpan[] GetRecentSyncs() => recent[..(int)Math.Min(Volatile.Read(ref syncs), KeptSyncs)];

    /// <summary>Bytes were appended, durable or not.</summary>
    public void Written(long bytes) => written.Add(bytes);

    internal void Write(ExpositionWriter writer)
    {
        synced.Write(writer);
        written.Write(writer);
    }
}
