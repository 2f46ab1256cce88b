namespace Divvy.Entities.Projections;

/// <summary>Decides which changed entities a projection gets next (E18 in docs/design/entities.md). Reads no clock,
/// sends nothing, not thread-safe.</summary>
/// <remarks>An exception does not say whether the target is down or one entity is at fault. So batches halve after a
/// failure, and double after a success. An entity that fails alone is set aside, and retried alone. If several do so in
/// a row, the target is taken to be down, and everything waits.</remarks>
/// <typeparam name="TId">Identifies an entity.</typeparam>
internal sealed class ProjectionBacklog<TId>
    where TId : notnull
{
    public const int MaxBatch = 1000;

    /// <summary>Further entities are left to the scan of the stored marks.</summary>
    public const int MaxEntries = 50_000;

    /// <summary>How long an entity keeps its mark after its last change, so that a busy one does not rewrite it.
    /// </summary>
    public const long QuietMs = 5000;

    private const int FailuresOfOutage = 3;
    private const long FirstRetryMs = 1000;
    private const long LongestRetryMs = 30_000;
    private const long FirstPauseMs = 125;
    private const long LongestPauseMs = 4000;

    private readonly Dictionary<TId, BacklogEntry<TId>> entries = [];
    private readonly LinkedList<BacklogEntry<TId>> ready = [];
    private readonly PriorityQueue<BacklogEntry<TId>, long> failing = new();
    private readonly Queue<(BacklogEntry<TId> Entry, long Changes, long AtMs)> applied = [];
    private int limit = MaxBatch;

    /// <summary>The entries that have failed alone. They take no room from the others.</summary>
    private int failingCount;

    private int failuresInARow;
    private long pausedUntilMs;
    private bool hasJustRetried;

    private bool IsCrowded => entries.Count - failingCount > MaxEntries / 2;

    public BacklogEntry<TId>? Find(TId id) => entries.GetValueOrDefault(id);

    /// <summary>How many entities have a change that the target lacks, and when the oldest was noted, or 0.</summary>
    public (int Count, long OldestMs) Measure()
    {
        var count = 0;
        var oldestMs = long.MaxValue;
        foreach (var entry in entries.Values.Where(entry => !entry.IsApplied))
        {
            count++;
            oldestMs = Math.Min(oldestMs, entry.ChangedAtMs);
        }

        return (count, count == 0 ? 0 : oldestMs);
    }

    /// <summary>Whether waiting for more changes would not make the next batch larger.</summary>
    public bool IsBatchFull(long nowMs) => ready.Count >= limit || (!hasJustRetried && PeekRetry(nowMs) is not null);

    public bool IsPaused(long nowMs) => nowMs < pausedUntilMs;

    public bool HasWork(long nowMs) => !IsPaused(nowMs) && (ready.Count > 0 || PeekRetry(nowMs) is not null);

    /// <summary>Notes a change. Returns null if there is no room.</summary>
    /// <param name="id">The entity.</param>
    /// <param name="nowMs">Now.</param>
    /// <param name="mustFit">Somebody waits for it, and thereby bounds how many there are.</param>
    public BacklogEntry<TId>? Add(TId id, long nowMs, bool mustFit = false)
    {
        if (!entries.TryGetValue(id, out var entry))
        {
            if (entries.Count - failingCount >= MaxEntries && !mustFit)
                return null;
            entry = new(id);
            entries[id] = entry;
        }

        if (entry.IsApplied)
        {
            entry.ChangedAtMs = nowMs;
            ready.AddLast(entry);
        }
        else if (entry.RetryAtMs > nowMs + FirstRetryMs)
        {
            // The new state may be one that the target accepts.
            RetryAt(entry, nowMs + FirstRetryMs);
        }

        entry.Changes++;
        entry.IsOnlyFound = false;
        return entry;
    }

    /// <summary>The next batch. Report each of its entries before the next call.</summary>
    public List<BacklogEntry<TId>> Take(long nowMs)
    {
        List<BacklogEntry<TId>> batch = [];
        if (IsPaused(nowMs))
            return batch;
        // Retries and new changes take turns, so that neither holds up the other.
        hasJustRetried = (!hasJustRetried || ready.Count == 0) && PeekRetry(nowMs) is not null;
        if (hasJustRetried)
            batch.Add(failing.Dequeue());
        while (!hasJustRetried && batch.Count < limit && ready.First is { } next)
        {
            ready.RemoveFirst();
            if (!next.Value.IsRemoved)
                batch.Add(next.Value);
        }

        foreach (var entry in batch)
        {
            entry.Taken = entry.Changes;
            entry.TakenAtMs = nowMs;
            entry.RetryAtMs = null;
        }

        return batch;
    }

    public void Succeeded(List<BacklogEntry<TId>> batch, long nowMs)
    {
        if (failuresInARow >= FailuresOfOutage)
            RetryAll();
        failuresInARow = 0;
        limit = Math.Min(MaxBatch, 2 * limit);
        foreach (var entry in batch)
        {
            entry.Applied = entry.Taken;
            ForgetFailures(entry);
            entry.ChangedAtMs = entry.TakenAtMs;
            if (entry.IsApplied)
                applied.Enqueue((entry, entry.Changes, nowMs));
            else
                ready.AddLast(entry);
        }
    }

    public void Failed(List<BacklogEntry<TId>> batch, long nowMs)
    {
        if (batch is not [var alone])
        {
            limit = Math.Max(1, batch.Count / 2);
            for (var index = batch.Count - 1; index >= 0; index--)
                ready.AddFirst(batch[index]);
            return;
        }

        if (alone.IsRemoved)
            return;
        // An entity that has failed before says nothing new about the target.
        if (alone.Failures == 0)
            NoteFirstFailure(nowMs);
        alone.Failures++;
        RetryAt(alone, nowMs + ExponentialBackoff.Delay(alone.Failures, FirstRetryMs, LongestRetryMs));
    }

    /// <summary>The states of these entries could not be read, so they have not reached the target.</summary>
    /// <param name="unread">The entries.</param>
    /// <param name="isWholeBatch">Nothing else could be read either.</param>
    /// <param name="nowMs">Now.</param>
    public void Postpone(List<BacklogEntry<TId>> unread, bool isWholeBatch, long nowMs)
    {
        unread.ForEach(entry => ready.AddLast(entry));
        if (isWholeBatch)
            pausedUntilMs = nowMs + FirstRetryMs;
    }

    /// <summary>The entries whose marks can be cleared. They stay until <see cref="RemoveIfApplied"/>, so that a change
    /// meanwhile is noted even if there is no room.</summary>
    public List<BacklogEntry<TId>> TakeQuiet(long nowMs)
    {
        List<BacklogEntry<TId>> quiet = [];
        while (applied.TryPeek(out var first) && (nowMs - first.AtMs >= QuietMs || IsCrowded))
        {
            applied.Dequeue();
            if (!first.Entry.IsRemoved && first.Entry.Changes == first.Changes)
                quiet.Add(first.Entry);
        }

        return quiet;
    }

    public void RemoveIfApplied(BacklogEntry<TId> entry)
    {
        if (entry is { IsApplied: true, IsRemoved: false })
            Remove(entry);
    }

    public void RemoveAll(Func<TId, bool> predicate) =>
        entries.Values.Where(entry => predicate(entry.Id)).ToList().ForEach(Remove);

    /// <summary>The clock was set back, so nothing waits for the times that it had.</summary>
    public void Resume()
    {
        pausedUntilMs = 0;
        RetryAll();
    }

    private void Remove(BacklogEntry<TId> entry)
    {
        ForgetFailures(entry);
        entry.IsRemoved = true;
        entries.Remove(entry.Id);
    }

    private void RetryAt(BacklogEntry<TId> entry, long atMs)
    {
        entry.RetryAtMs = atMs;
        failing.Enqueue(entry, atMs);
    }

    private void NoteFirstFailure(long nowMs)
    {
        failingCount++;
        failuresInARow++;
        if (failuresInARow >= FailuresOfOutage)
            pausedUntilMs = nowMs + ExponentialBackoff.Delay(failuresInARow, FirstPauseMs, LongestPauseMs);
    }

    private void ForgetFailures(BacklogEntry<TId> entry)
    {
        failingCount -= entry.Failures > 0 ? 1 : 0;
        entry.Failures = 0;
    }

    /// <summary>The entries that have failed alone go into ordinary batches again.</summary>
    private void RetryAll()
    {
        while (PeekRetry(long.MaxValue) is { } entry)
        {
            entry.RetryAtMs = null;
            ready.AddLast(entry);
        }
    }

    private BacklogEntry<TId>? PeekRetry(long nowMs)
    {
        while (failing.TryPeek(out var entry, out var atMs))
        {
            if (!entry.IsRemoved && entry.RetryAtMs == atMs)
                return atMs <= nowMs ? entry : null;
            failing.Dequeue();
        }

        return null;
    }
}
