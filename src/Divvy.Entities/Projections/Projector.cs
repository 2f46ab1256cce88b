using Divvy.Client.Storage;
using Divvy.Rpc.Sharding;

namespace Divvy.Entities;

/// <summary>Sends the changes of all shards of this instance to one projection, one batch at a time (E18 in
/// docs/design/entities.md). Thread-safe.</summary>
/// <remarks>The stored marks are the backlog, and this only follows them in memory. The scheduler's scan finds whatever
/// it has no room for. Shards call it under their locks, so it never takes one while it holds its own.</remarks>
internal sealed class Projector(EntityContext context, HostedProjection projection)
{
    /// <summary>Every shard asks for a check with each of its reports, and those within this time share one.</summary>
    private const long CheckEveryMs = 4000;

    /// <summary>How long changes gather. It bounds how often a busy entity is written.</summary>
    private static readonly TimeSpan gatherFor = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private readonly ProjectionBacklog<MarkedKey> backlog = new();

    /// <summary>Completes when the batch in flight or the next one has ended, or a shard has left.</summary>
    private TaskCompletionSource round = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when somebody waits for the next batch.</summary>
    private TaskCompletionSource wanted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool isSending;
    private bool isClearing;
    private long batchNumber;
    private long lastNowMs;
    private long checkedAtMs;

    public HostedProjection Projection => projection;

    public ProjectionTarget Target { get; } = new(context, projection);

    public GuardedBatch Batches => field ??= new(context.Guard, projection, Target);

    public TargetGuard Guard =>
        LazyInitializer.EnsureInitialized(ref field, () => new(context, projection.Name, Target));

    /// <summary>Batches of changes and of fills take turns at the target and its guard.</summary>
    public SerialQueue Writes { get; } = new();

    /// <summary>One shard at a time copies a page.</summary>
    public SerialQueue Fills { get; } = new();

    /// <summary>The number of the batch that is being read, or was read last.</summary>
    public long BatchNumber => Volatile.Read(ref batchNumber);

    /// <summary>How many batches it has started; null: it has work that it can do now.</summary>
    public long? StartedIfIdle
    {
        get
        {
            Tick();
            lock (gate)
            {
                if (isSending)
                    wanted.TrySetResult();
                return isSending || isClearing ? null : batchNumber;
            }
        }
    }

    /// <summary>Whether it has changes to send, but waits before it tries again.</summary>
    public bool IsStalled
    {
        get
        {
            lock (gate)
                return backlog.IsPaused(context.NowMs);
        }
    }

    /// <summary>What the target lacks, for operators.</summary>
    public ProjectionReport Report()
    {
        lock (gate)
        {
            var (count, oldestMs) = backlog.Measure();
            return new()
            {
                Name = projection.Name,
                Class = projection.Type,
                Backlog = count,
                OldestMs = oldestMs,
                Rejection = Guard.Rejection ?? "",
                Failure = count > 0 ? Target.FailureSince(oldestMs) : "",
            };
        }
    }

    /// <summary>A state has been stored or deleted.</summary>
    public void NoteChange(MarkedKey entity)
    {
        lock (gate)
        {
            backlog.Add(entity, context.NowMs);
            StartIfDue();
        }
    }

    /// <summary>A mark has been found or stored.</summary>
    public void NoteMark(MarkedKey entity)
    {
        lock (gate)
        {
            if (backlog.Find(entity) is null && backlog.Add(entity, context.NowMs) is { } entry)
                entry.IsOnlyFound = true;
            StartIfDue();
        }
    }

    /// <summary>Whether a change of the entity is known that the target may lack; null: none is known.</summary>
    public bool? IsBehind(MarkedKey entity)
    {
        lock (gate)
            return !backlog.Find(entity)?.IsApplied;
    }

    /// <summary>Sends the current states of entities of one shard, and waits until the target has them.</summary>
    /// <param name="shard">Their shard.</param>
    /// <param name="keys">Their keys.</param>
    /// <param name="skipsFailures">It does not wait for those that fail alone, whose marks are stored by then.</param>
    /// <param name="cancellationToken">Stops the wait.</param>
    /// <exception cref="ShardStoreException">The shard has left.</exception>
    public async Task SendAsync(
        MarkedShard shard, IEnumerable<string> keys, bool skipsFailures, CancellationToken cancellationToken)
    {
        List<(BacklogEntry<MarkedKey> Entry, long Changes)> awaited = [];
        lock (gate)
        {
            var entries = keys.Select(key => backlog.Add(new(shard, key), context.NowMs, mustFit: true)!);
            awaited.AddRange(entries.Select(entry => (entry, entry.Changes)));
            StartIfDue();
        }

        while (NextRoundUnless(awaited, skipsFailures) is { } next)
        {
            if (!shard.Shard.IsOpen)
                throw shard.Shard.Left(wasSent: false);
            await next.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Looks whether the target was restored, emptied or replaced, also while no entity changes.</summary>
    public Task CheckTargetAsync(long era)
    {
        lock (gate)
        {
            var nowMs = context.NowMs;
            // A negative age means that the clock was set back.
            if (nowMs - checkedAtMs is >= 0 and < CheckEveryMs)
                return Task.CompletedTask;
            checkedAtMs = nowMs;
        }

        return Writes.RunAsync(async () =>
        {
            await Guard.CheckAsync(era).ConfigureAwait(false);
            return true;
        });
    }

    /// <summary>A shard has left. Its next owner finds the marks.</summary>
    public void Forget(MarkedShard shard)
    {
        lock (gate)
        {
            backlog.RemoveAll(entity => entity.Shard == shard);
            EndRound();
        }
    }

    /// <summary>Starts the retries that are due, and clears the marks of quiet entities.</summary>
    public void Tick()
    {
        List<BacklogEntry<MarkedKey>> quiet;
        lock (gate)
        {
            var nowMs = context.NowMs;
            if (nowMs < lastNowMs - TimerPolicy.ClockTolerance.TotalMilliseconds)
                backlog.Resume();
            lastNowMs = nowMs;
            StartIfDue();
            quiet = isClearing ? [] : backlog.TakeQuiet(nowMs);
            if (quiet.Count == 0)
                return;
            isClearing = true;
        }

        ThreadPool.UnsafeQueueUserWorkItem(entities => _ = ClearAsync(entities), quiet, preferLocal: false);
    }

    /// <summary>Null: nothing is left to wait for.</summary>
    private Task? NextRoundUnless(List<(BacklogEntry<MarkedKey> Entry, long Changes)> awaited, bool skipsFailures)
    {
        lock (gate)
        {
            awaited.RemoveAll(one => one.Entry.Applied >= one.Changes || (skipsFailures && one.Entry.Failures > 0));
            if (awaited.Count == 0)
                return null;
            wanted.TrySetResult();
            return round.Task;
        }
    }

    private void StartIfDue()
    {
        if (isSending || !backlog.HasWork(context.NowMs))
            return;
        isSending = true;
        ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.SendAllAsync(), this, preferLocal: false);
    }

    private void EndRound()
    {
        round.SetResult();
        round = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private async Task SendAllAsync()
    {
        while (true)
        {
            Task hurry;
            lock (gate)
                hurry = backlog.IsBatchFull(context.NowMs) ? Task.CompletedTask : wanted.Task;
            await hurry.WaitAsync(gatherFor, context.Transport.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            List<BacklogEntry<MarkedKey>> batch;
            lock (gate)
            {
                wanted = new(TaskCreationOptions.RunContinuationsAsynchronously);
                batch = backlog.Take(context.NowMs);
                isSending = batch.Count > 0;
                if (!isSending)
                    return;
            }

            var outcome = await Writes.RunAsync(() => SendBatchAsync(batch)).ConfigureAwait(false);
            NoteOutcome(batch, outcome.Sent, outcome.Failure);
        }
    }

    /// <summary>Returns the entries that have reached the target, and the kind of its failure if it has failed.
    /// </summary>
    private async Task<(List<BacklogEntry<MarkedKey>> Sent, string? Failure)> SendBatchAsync(
        List<BacklogEntry<MarkedKey>> batch)
    {
        var number = Interlocked.Increment(ref batchNumber);
        var shards = batch.GroupBy(entry => entry.Id.Shard).ToList();
        var opened = shards.FindAll(one => !one.Key.HasFloor);
        if (opened.Count > 0 && !await Guard.ClaimAsync(0, era: 0).ConfigureAwait(false))
            return ([], null);
        opened.ForEach(one => one.Key.RaiseFloor());
        var reads = await Task.WhenAll(shards.Select(one => ReadAsync(one, number))).ConfigureAwait(false);
        var unread = reads.SelectMany(read => read.Unread).ToHashSet();
        var sent = batch.FindAll(entry => !unread.Contains(entry.Id));
        List<EntityChange<StoredValue?>> changes = [.. reads.SelectMany(read => read.States)];
        if (changes.Count == 0)
            return (sent, null);
        foreach (var era in sent.Select(entry => entry.Id.Shard.Shard.Era).Distinct())
        {
            if (!await Guard.ClaimAsync(changes.Max(change => change.Version), era).ConfigureAwait(false))
                return ([], null);
        }

        return (sent, await Batches.ApplyAsync(changes, shards.Select(one => one.Key)).ConfigureAwait(false));
    }

    private void NoteOutcome(List<BacklogEntry<MarkedKey>> batch, List<BacklogEntry<MarkedKey>> sent, string? failure)
    {
        var nowMs = context.NowMs;
        lock (gate)
        {
            backlog.Postpone([.. batch.Except(sent)], isWholeBatch: sent.Count == 0, nowMs);
            if (failure is not null)
            {
                backlog.Failed(sent, nowMs, failure, Guard.HasReachedTarget);
            }
            else if (sent.Count > 0)
            {
                sent.ForEach(entry => Target.RecordLag(nowMs - entry.ChangedAtMs));
                backlog.Succeeded(sent, nowMs);
            }

            EndRound();
        }
    }

    private async Task<ShardRead> ReadAsync(IGrouping<MarkedShard, BacklogEntry<MarkedKey>> entries, long number)
    {
        var shard = entries.Key;
        HashSet<string> onlyFound;
        lock (gate)
            onlyFound = [.. entries.Where(entry => entry.IsOnlyFound).Select(entry => entry.Id.Key)];
        var keys = entries.Select(entry => entry.Id.Key);
        var read = await shard.ReadAsync(keys, number, onlyFound.Contains).ConfigureAwait(false);
        if (!shard.Shard.IsOpen)
            Forget(shard);
        else if (read is { Failure: { } failure, Unread: [var first, ..] })
            Target.Report(failure, first.Key);
        return read;
    }

    private async Task ClearAsync(List<BacklogEntry<MarkedKey>> quiet)
    {
        var shards = quiet.GroupBy(entry => entry.Id.Shard, entry => entry.Id.Key);
        var writes = shards.Select(keys => keys.Key.ClearAsync(keys, key => IsBehind(new(keys.Key, key)) != false));
        // A mark that stays is found by the next scan, and its state is sent once more.
        await Task.WhenAll(writes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate)
        {
            quiet.ForEach(backlog.RemoveIfApplied);
            isClearing = false;
        }
    }
}
