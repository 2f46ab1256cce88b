namespace Divvy.Node.Memory;

/// <summary>Decides when a node collects its garbage and returns the memory. The runtime collects only when a process
/// allocates, so a node at rest would keep what its last load has needed. Reads no clock, not thread-safe.</summary>
internal sealed class TrimPolicy
{
    /// <summary>The time between two samples.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>A process that allocates less in a period is at rest. An idle node needs about a quarter.</summary>
    private const long RestingBytes = 8 << 20;

    private const int RestingPeriods = 2;

    /// <summary>Less is not worth a pause.</summary>
    private const long MinGainBytes = 32 << 20;

    /// <summary>After fewer writes, the garbage is the application's own business.</summary>
    private const long MinRevisions = 1000;

    /// <summary>Moving more would pause the process for too long.</summary>
    private const long MaxLiveBytes = 512 << 20;

    private const long MaxCommittedBytes = 4 * MaxLiveBytes;

    /// <summary>A compaction has to find the same objects as a background collection, and stops all threads.</summary>
    private static readonly TimeSpan longestSurvey = TimeSpan.FromMilliseconds(500);

    private HeapSample surveyed;
    private long allocatedBytes;
    private int restingPeriods;

    /// <summary>Whether a compaction pays and is short, by the result of a background collection.</summary>
    public static bool ShouldCompact(long liveBytes, long committedBytes, TimeSpan survey) =>
        committedBytes - liveBytes >= MinGainBytes && liveBytes <= MaxLiveBytes && survey <= longestSurvey;

    /// <summary>Takes the sample of a period, and returns whether to run a background collection now.</summary>
    public bool ShouldSurvey(HeapSample sample)
    {
        restingPeriods = sample.AllocatedBytes - allocatedBytes < RestingBytes ? restingPeriods + 1 : 0;
        allocatedBytes = sample.AllocatedBytes;
        var grown = Math.Max(0, sample.CommittedBytes - surveyed.CommittedBytes);
        var deleted = Math.Max(0, surveyed.StoreBytes - sample.StoreBytes);
        return restingPeriods >= RestingPeriods && grown + deleted >= MinGainBytes
            && sample.Revision - surveyed.Revision >= MinRevisions && sample.CommittedBytes <= MaxCommittedBytes;
    }

    /// <summary>Takes a sample from after the collections.</summary>
    public void NoteSurveyed(HeapSample sample) => surveyed = sample;
}
