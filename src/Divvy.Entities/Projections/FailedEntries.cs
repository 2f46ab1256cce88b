namespace Divvy.Entities.Projections;

/// <summary>Decides when and with which others the entries of failed batches are sent again. Reads no clock, sends
/// nothing, not thread-safe.</summary>
/// <remarks>
/// <para>An exception does not say whether the target is down or an entity is at fault. So a failed batch is halved
/// until its parts succeed or have one entity, the newest batch first. Such an entity is then retried alone, with
/// exponential backoff. After very many failures in a row, all of this slows down until something succeeds.</para>
/// <para>Entities that have swapped a unique value each fail alone. So those that fail alike are also tried together.
/// </para>
/// </remarks>
/// <typeparam name="TId">Identifies an entity.</typeparam>
internal sealed class FailedEntries<TId>(int maxBatch)
{
    private const int FailuresOfOutage = 400;
    private const int FirstFailuresOfOutage = 3;
    private const long PauseMs = 4000;
    private const long FirstRetryMs = 1000;
    private const long LongestRetryMs = 30_000;

    private readonly LinkedList<List<BacklogEntry<TId>>> parts = [];
    private readonly PriorityQueue<BacklogEntry<TId>, long> retries = new();

    /// <summary>Entries that are tried together. They keep their own times in <see cref="retries"/>.</summary>
    private readonly Queue<List<BacklogEntry<TId>>> groups = [];

    private long groupAtMs = long.MaxValue;
    private int failuresInARow;
    private int firstFailuresInARow;
    private long pausedUntilMs;
    private bool hasJustRetried;

    public bool IsPaused(long nowMs) => nowMs < pausedUntilMs;

    public bool HasWork(long nowMs) =>
        !IsPaused(nowMs) && (parts.Count > 0 || groups.Count > 0 || groupAtMs <= nowMs || PeekRetry(nowMs) is not null);

    /// <summary>The next batch, if <see cref="HasWork"/>. It can be empty although more follow.</summary>
    public List<BacklogEntry<TId>> Take(long nowMs)
    {
        if (parts.Count == 0 && groupAtMs <= nowMs)
            FormGroups(nowMs);
        if (groups.TryDequeue(out var group))
            return group.FindAll(entry => entry is { IsRemoved: false, RetryAtMs: not null });
        // Retries and parts take turns, so that neither holds up the other.
        hasJustRetried = (!hasJustRetried || parts.Count == 0) && PeekRetry(nowMs) is not null;
        if (hasJustRetried)
        {
            var alone = retries.Dequeue();
            alone.RetryAtMs = null;
            return [alone];
        }

        if (parts.First is not { } part)
            return [];
        parts.RemoveFirst();
        return part.Value.FindAll(entry => !entry.IsRemoved);
    }

    /// <summary>An entry has a new state, which the target may accept.</summary>
    public void NoteChange(BacklogEntry<TId> entry, long nowMs)
    {
        if (entry.RetryAtMs > nowMs + FirstRetryMs)
            RetryAt(entry, nowMs + FirstRetryMs);
    }

    /// <summary>The target has accepted a batch.</summary>
    public void NoteSuccess()
    {
        // Entities that have all failed one after another have probably met an outage.
        if (firstFailuresInARow >= FirstFailuresOfOutage)
            RetryAll();
        firstFailuresInARow = 0;
        failuresInARow = 0;
        pausedUntilMs = 0;
    }

    /// <summary>Takes a batch that has failed.</summary>
    /// <param name="batch">Its entries.</param>
    /// <param name="nowMs">Now.</param>
    /// <param name="kind">The kind of the failure.</param>
    /// <param name="isTargetUp">The target has just responded to another call.</param>
    public void Add(List<BacklogEntry<TId>> batch, long nowMs, string kind, bool isTargetUp)
    {
        CountFailure(batch.Exists(entry => entry.Failures == 0), isTargetUp, nowMs);
        var left = batch.FindAll(entry => entry is { IsRemoved: false, RetryAtMs: null });
        if (left.Count == 0)
            return;
        if (batch is not [var alone])
        {
            parts.AddFirst(left[(left.Count / 2)..]);
            parts.AddFirst(left[..(left.Count / 2)]);
            return;
        }

        var isFirst = alone.Failures == 0;
        firstFailuresInARow += isFirst ? 1 : 0;
        groupAtMs = Math.Min(groupAtMs, nowMs + (isFirst ? FirstRetryMs : LongestRetryMs));
        alone.Failures++;
        alone.FailureKind = kind;
        RetryAt(alone, nowMs + ExponentialBackoff.Delay(alone.Failures, FirstRetryMs, LongestRetryMs));
    }

    /// <summary>The clock was set back, so all retries are due.</summary>
    public void Resume()
    {
        pausedUntilMs = 0;
        ListWaiting().ForEach(entry => RetryAt(entry, 0));
    }

    /// <summary>The entries that have failed alone are sent at once, in full batches.</summary>
    private void RetryAll()
    {
        var waiting = ListWaiting();
        waiting.ForEach(entry => entry.RetryAtMs = null);
        retries.Clear();
        foreach (var batch in waiting.Chunk(maxBatch))
            parts.AddLast([.. batch]);
    }

    private void CountFailure(bool hasNewEntity, bool isTargetUp, long nowMs)
    {
        // An entity that has failed before says nothing new about a target that may be down.
        if (hasNewEntity || isTargetUp)
            failuresInARow = Math.Min(failuresInARow + 1, FailuresOfOutage);
        if (failuresInARow < FailuresOfOutage || IsPaused(nowMs))
            return;
        pausedUntilMs = nowMs + PauseMs;
        if (isTargetUp)
            failuresInARow = 0;
    }

    private void FormGroups(long nowMs)
    {
        var alike = ListWaiting().GroupBy(entry => entry.FailureKind).SelectMany(same => same.Chunk(maxBatch));
        groups.Clear();
        foreach (var group in alike.Where(group => group.Length > 1))
            groups.Enqueue([.. group]);
        groupAtMs = groups.Count > 0 ? nowMs + LongestRetryMs : long.MaxValue;
    }

    private List<BacklogEntry<TId>> ListWaiting() =>
    [
        .. retries.UnorderedItems.Select(one => one.Element)
            .Where(entry => entry is { IsRemoved: false, RetryAtMs: not null }).Distinct(),
    ];

    private void RetryAt(BacklogEntry<TId> entry, long atMs)
    {
        entry.RetryAtMs = atMs;
        retries.Enqueue(entry, atMs);
    }

    private BacklogEntry<TId>? PeekRetry(long nowMs)
    {
        while (retries.TryPeek(out var entry, out var atMs))
        {
            if (!entry.IsRemoved && entry.RetryAtMs == atMs)
                return atMs <= nowMs ? entry : null;
            retries.Dequeue();
        }

        return null;
    }
}
