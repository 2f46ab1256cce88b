using Divvy.Client.Hosting;

namespace Divvy.Client.Storage;

/// <summary>One stay of a shard's values in this instance: gives <see cref="ShardValues"/> a lock, a clock and the
/// servers. Thread-safe.</summary>
internal sealed class OpenShard(
    ShardContext shard, ShardValues values, ValueClient client, ShardStoreOptions options, TimeProvider time)
{
    private readonly Lock gate = new();
    private readonly Dictionary<StateKey, Action?> watchers = [];

    // Not disposed: it has no timer, and a write may still hold its token.
    private readonly CancellationTokenSource closed = new();

    public ShardContext Shard => shard;

    public bool IsOpen => !closed.IsCancellationRequested && !shard.OwnershipEnded.IsCancellationRequested;

    /// <summary>Completes when the writes made so far have ended, however.</summary>
    public Task Written
    {
        get
        {
            lock (gate)
                return values.Newest?.Outcome.Task ?? Task.CompletedTask;
        }
    }

    /// <summary>Read under the lock.</summary>
    private long NowMs => values.Observe(time.GetUtcNow().ToUnixTimeMilliseconds());

    public StoredValue? Read(StateKey key)
    {
        lock (gate)
            return values.Read(key, NowMs);
    }

    public List<StateKey> List(string? key)
    {
        lock (gate)
            return values.List(key, NowMs);
    }

    /// <summary>Runs a transaction. Its result counts once the batch is stored: also that of one which only read, for
    /// it saw what is not stored yet.</summary>
    public (T Result, WriteBatch? Batch) Run<T>(Func<ShardTransaction, T> body)
    {
        (T, WriteBatch?) outcome;
        WriteBatch? ready;
        lock (gate)
        {
            if (!IsOpen)
                throw Left(wasSent: false);
            var transaction = new ShardTransaction(shard, values, options, NowMs);
            try
            {
                var result = body(transaction);
                if (result is Task)
                    throw new InvalidOperationException("The function of a transaction must not be async.");
                if (transaction.Changes.Count > 0)
                    values.Add(transaction.Changes);
                (outcome, ready) = ((result, values.Newest), values.TakeReady());
            }
            finally
            {
                transaction.IsOver = true;
            }
        }

        _ = SendAsync(ready);
        return outcome;
    }

    public void Expire()
    {
        WriteBatch? ready;
        lock (gate)
        {
            if (!IsOpen)
                return;
            values.Expire(NowMs);
            ready = values.TakeReady();
        }

        _ = SendAsync(ready);
    }

    /// <summary>Has <paramref name="wake"/> called, under the lock, when the value changes or the stay ends.</summary>
    public void Watch(StateKey key, Action wake)
    {
        lock (gate)
            watchers[key] = watchers.GetValueOrDefault(key) + wake;
    }

    public void Unwatch(StateKey key, Action wake)
    {
        lock (gate)
        {
            if ((watchers[key] -= wake) is null)
                watchers.Remove(key);
        }
    }

    public void Close()
    {
        closed.Cancel();
        lock (gate)
        {
            foreach (var batch in values.Abandon())
                batch.Outcome.TrySetResult(Left(batch.IsSent));
            foreach (var wake in watchers.Values)
                wake!();
        }
    }

    private ShardStoreException Left(bool wasSent) => wasSent
        ? new(ShardStoreFailure.OutcomeUnknown, $"{shard} left this instance while a write was in flight.")
        : new(ShardStoreFailure.NotOwner, $"{shard} has left this instance.");

    private async Task SendAsync(WriteBatch? batch)
    {
        while (batch is not null)
        {
            try
            {
                await client.WriteAsync(shard, batch.Changes, closed.Token).ConfigureAwait(false);
                batch = Commit(batch);
            }
            catch (ShardStoreException refusal)
                when (refusal.Failure is ShardStoreFailure.Full or ShardStoreFailure.Refused)
            {
                lock (gate)
                    values.Abandon().ForEach(one => one.Outcome.TrySetResult(refusal));
                return;
            }
            catch (Exception end)
            {
                // Fenced, closed, or the channels are gone: memory no longer says what is stored.
                closed.Cancel();
                batch!.Outcome.TrySetResult(end as ShardStoreException ?? Left(wasSent: true));
                Close();
                return;
            }
        }
    }

    private WriteBatch? Commit(WriteBatch batch)
    {
        lock (gate)
        {
            batch.Outcome.TrySetResult(null);
            if (closed.IsCancellationRequested)
                return null;
            values.Commit();
            foreach (var key in batch.Changes.Keys)
                watchers.GetValueOrDefault(key)?.Invoke();
            return values.TakeReady();
        }
    }
}
