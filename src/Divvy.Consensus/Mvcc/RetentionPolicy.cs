namespace Divvy.Consensus.Mvcc;

/// <summary>Decides when history is to be compacted, and how far, at the pace of etcd's automatic compaction: by age
/// once in that age and at least hourly, by number every five minutes. Revisions carry no time, so it notes which one
/// is current ten times between two compactions; what it has not seen grow old, it keeps.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RetentionPolicy
{
    private const int MarksPerInterval = 10;

    private static readonly TimeSpan longestInterval = TimeSpan.FromHours(1);
    private static readonly TimeSpan countingInterval = TimeSpan.FromMinutes(5);

    private readonly Queue<(TimeSpan At, long Revision)> marks = new();
    private readonly TimeSpan age;
    private readonly long count;
    private readonly TimeSpan interval;
    private TimeSpan nextMark;
    private TimeSpan? nextCompaction;

    private RetentionPolicy(TimeSpan age, long count, TimeSpan interval) =>
        (this.age, this.count, this.interval) = (age, count, interval);

    /// <summary>Keeps every revision that was current within this time.</summary>
    public static RetentionPolicy ByAge(TimeSpan age) => new(age, 0, age < longestInterval ? age : longestInterval);

    /// <summary>Keeps so many revisions before the current one.</summary>
    public static RetentionPolicy ByCount(long count) => new(TimeSpan.Zero, count, countingInterval);

    /// <summary>The revision to compact to now; 0: none.</summary>
    public long Poll(TimeSpan now, long revision)
    {
        if (count == 0 && now >= nextMark)
        {
            marks.Enqueue((now, revision));
            nextMark = now + (interval / MarksPerInterval);
        }

        nextCompaction ??= now + interval;
        if (now < nextCompaction)
            return 0;
        nextCompaction = now + interval;
        if (count > 0)
            return Math.Max(0, revision - count);
        var old = 0L;
        while (marks.TryPeek(out var mark) && now - mark.At >= age)
            old = marks.Dequeue().Revision;
        return old;
    }
}
