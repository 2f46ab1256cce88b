namespace Divvy.Store.Replication;

/// <summary>Decides when a disk hangs. It counts ticks, not time, so a paused process does not blame its disk. Pure.
/// <para>A stall alone is only reported: if all disks are that slow, or the member is alone, giving way helps nobody.
/// A member gives way when the others have committed without it for an election timeout.</para></summary>
internal sealed class StallDetector(TimeSpan tick, TimeSpan electionTimeout)
{
    /// <summary>After so many limits the member ignores Raft messages, whose responses would pile up.</summary>
    private const int LimitsUntilIsolated = 10;

    private static readonly TimeSpan shortestLimit = TimeSpan.FromSeconds(3);

    private TimeSpan stalledFor;
    private TimeSpan behindFor;
    private long lastProgress;

    /// <summary>How long one call to the disk may take.</summary>
    public TimeSpan Limit { get; } = 3 * electionTimeout > shortestLimit ? 3 * electionTimeout : shortestLimit;

    public bool IsStalled => stalledFor >= Limit;

    public bool IsLeftBehind => IsStalled && behindFor >= electionTimeout;

    public bool IsIsolated => stalledFor >= LimitsUntilIsolated * Limit;

    /// <param name="hasWork">Something waits for the disk.</param>
    /// <param name="progress">A number that changes whenever the disk completes something.</param>
    /// <param name="isBehind">The cluster has committed entries that this member has not applied.</param>
    public void Tick(bool hasWork, long progress, bool isBehind)
    {
        var isWaiting = hasWork && progress == lastProgress;
        lastProgress = progress;
        stalledFor = isWaiting ? stalledFor + tick : TimeSpan.Zero;
        behindFor = isWaiting && isBehind ? behindFor + tick : TimeSpan.Zero;
    }
}
