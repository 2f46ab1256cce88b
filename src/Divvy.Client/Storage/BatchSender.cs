using Divvy.Records;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Storage;

/// <summary>Sends the write batches of a shard to the engine, one at a time, and applies each result to the values in
/// memory. Thread-safe.</summary>
/// <param name="shard">The shard.</param>
/// <param name="gate">The shard's lock.</param>
/// <param name="values">The shard's values.</param>
/// <param name="watchers">Woken for each value that is stored.</param>
/// <param name="claimed">The sequence number of the shard's claim.</param>
/// <param name="services">The engine and the options.</param>
internal sealed class BatchSender(
    OpenShard shard, Lock gate, ShardValues values, ValueWatchers watchers, long claimed, IShardServices services)
{
    private RecentWrites? recent;
    private long sequence = claimed;

    /// <summary>One more than the timestamp at which the batch in flight was sent to a database; 0: there is none.
    /// </summary>
    private long sentAt;

    /// <summary>The sequence number of the last stored batch, or of the claim.</summary>
    public long Sequence => Volatile.Read(ref sequence);

    /// <summary>Sends a batch, and then those that became ready meanwhile. It never throws.</summary>
    public async Task SendAsync(WriteBatch? batch)
    {
        while (batch is not null)
        {
            try
            {
                Volatile.Write(ref sentAt, services.Client.IsDatabase ? services.Time.GetTimestamp() + 1 : 0);
                var stored = await services.Client.CommitAsync(shard.Claim, sequence, batch, shard.Closed)
                    .ConfigureAwait(false);
                batch = Commit(batch, stored);
                services.Trim();
            }
            catch (ShardStoreException rejection)
                when (rejection.Failure is not (ShardStoreFailure.NotOwner or ShardStoreFailure.OutcomeUnknown))
            {
                lock (gate)
                {
                    sentAt = 0;
                    values.Reject(rejection, shard.NowMs);
                    batch = values.TakeReady();
                }
            }
            catch (Exception end)
            {
                // The shard is fenced or closed, or the engine is gone. Memory no longer shows what is stored.
                services.Fence(shard, end as ShardStoreException);
                return;
            }
        }
    }

    /// <summary>Rejects a write behind a batch that is in doubt. It would only time out, with an unknown outcome.
    /// </summary>
    public void RejectIfStalled()
    {
        var client = services.Client;
        var since = Volatile.Read(ref sentAt);
        if (since != 0 && services.Time.GetElapsedTime(since - 1) > client.RetryWindow)
        {
            throw new ShardStoreException(
                ShardStoreFailure.Unavailable, client.Problem ?? "The database has not confirmed an earlier write.");
        }
    }

    /// <summary>Ages the record of recent writes. Call it once a second.</summary>
    public void Tick()
    {
        lock (gate)
            recent?.Tick(sequence);
    }

    /// <summary>Adds the recently written keys to the note for the next owner.</summary>
    public void AddRecentWrites(StoreNote note)
    {
        lock (gate)
        {
            if (recent is null)
                return;
            recent.AddTo(note);
            note.Last = new() { Generation = shard.Claim.Generation.Value, Sequence = sequence };
        }
    }

    /// <summary>Applies a batch that was stored, and returns the next batch if one is ready.</summary>
    private WriteBatch? Commit(WriteBatch batch, long stored)
    {
        lock (gate)
        {
            batch.Complete(null);
            if (shard.Closed.IsCancellationRequested)
                return null;
            values.Commit();
            if (shard.Loader is null && values.Count >= services.Options.MinValuesForNote)
                recent ??= new(sequence);
            recent?.Add(batch.Changes.Keys, stored);
            sequence = stored;
            sentAt = 0;
            var follower = shard.Follower;
            foreach (var (key, value) in batch.Changes)
            {
                watchers.Wake(key);
                follower?.NoteStored(key);
                if (Bookkeeping.DueOf(key.Name, value?.ExpiresMs ?? 0) is { } dueMs)
                    shard.Worker?.NoteDue(key, dueMs);
            }

            return values.TakeReady();
        }
    }
}
