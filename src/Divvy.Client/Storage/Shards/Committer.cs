using System.Runtime.CompilerServices;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>Commits the batches of a shard, one at a time. It decides when a batch leaves, retries it until its outcome
/// is known, and applies that outcome to the values in memory. Thread-safe.</summary>
/// <param name="shard">The shard.</param>
/// <param name="gate">The shard's lock.</param>
/// <param name="values">The shard's values.</param>
/// <param name="watchers">Woken for each value that is stored.</param>
/// <param name="claimed">The sequence number of the shard's claim.</param>
/// <param name="services">The engine and the options.</param>
internal sealed class Committer(
    OpenShard shard, Lock gate, ShardValues values, ValueWatchers watchers, long claimed, IShardServices services)
{
    private readonly DeferredWrites deferred = new(shard);

    /// <summary>Without a table, a shard does not wait for other shards.</summary>
    private readonly SendRounds ownRounds = new(services.Time);

    private RecentWrites? recent;

    /// <summary>It waits for a round, or its batch is in flight.</summary>
    private bool isSending;

    private bool hasExpired;
    private long sequence = claimed;

    /// <summary>One more than the timestamp at which the batch in flight was sent to a database; 0: there is none.
    /// </summary>
    private long sentAt;

    /// <summary>The sequence number of the last stored batch, or of the claim.</summary>
    public long Sequence => Volatile.Read(ref sequence);

    /// <summary>The table in this process that had the last batch or the claim; null: there is none.</summary>
    public ShardTable? Table { get; private set; } = values.Table;

    public bool HasDeferred => deferred.Count > 0;

    /// <summary>Starts sending the queued and deferred transactions. Call it without the shard's lock, unless a send is
    /// already in progress.</summary>
    public void Send()
    {
        if (!Interlocked.Exchange(ref isSending, true))
            Join();
    }

    /// <summary>Runs a transaction with the next batch, or at the next tick.</summary>
    public Task<WriteBatch?> Defer(string key, Action<ShardTransaction> body)
    {
        Task<WriteBatch?> run;
        bool isDue;
        lock (gate)
        {
            run = deferred.Add(key, body);
            isDue = deferred.Count >= DeferredWrites.MaxCount || !shard.IsOpen;
        }

        if (isDue)
            Flush();
        return run;
    }

    /// <summary>Queues and sends the deferred transactions now.</summary>
    public void Flush()
    {
        bool hasTakenTurn;
        lock (gate)
        {
            if (deferred.Count == 0)
                return;
            hasTakenTurn = !Interlocked.Exchange(ref isSending, true);
            deferred.Run();
        }

        if (hasTakenTurn)
            Join();
    }

    /// <summary>Sends one batch, and joins the next round if another is ready. It never throws.</summary>
    public async Task SendNextAsync()
    {
        try
        {
            if (Take() is { } batch)
                await SendAsync(batch).ConfigureAwait(false);
            if (HasMore())
                Join();
        }
        catch (Exception end)
        {
            // The shard is fenced or closed, or a step has failed halfway. Memory no longer shows what is stored.
            services.Fence(shard, end);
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

    /// <summary>Sends the cleanup that no other write has carried, and looks for a table. Call it once a second.
    /// </summary>
    public void Tick()
    {
        var source = services.Client.FindTable(shard.Claim.Namespace);
        var canWait = true;
        lock (gate)
        {
            recent?.Tick(sequence);
            if (shard.IsOpen)
                (hasExpired, canWait) = values.FindExpired(shard.NowMs);
            // A send looks for the table when it ends.
            canWait &= source == Table?.Source;
            canWait &= !values.IsTorn;
        }

        if (!canWait && hasExpired)
            shard.Expire();
        else if (!canWait)
            Send();
        Flush();
    }

    /// <summary>Queues the deletion of what has expired. The next batch looks again only for what has found no room.
    /// Call it under the shard's lock.</summary>
    public void Expire() => hasExpired = !values.Expire(shard.NowMs);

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

    private void Join() => (Table is null ? ownRounds : services.Rounds).Join(this);

    /// <summary>Adds the cleanup to the next batch, and takes that.</summary>
    private WriteBatch? Take()
    {
        lock (gate)
        {
            deferred.Run();
            if (hasExpired && shard.IsOpen)
                values.Expire(shard.NowMs);
            hasExpired = false;
            return values.TakeReady();
        }
    }

    /// <summary>Stores a batch, or fails its transactions.</summary>
    /// <exception cref="ShardStoreException">The shard is fenced.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask SendAsync(WriteBatch batch)
    {
        var client = services.Client;
        var time = services.Time;
        var start = time.GetTimestamp();
        Volatile.Write(ref sentAt, client.IsDatabase ? start + 1 : 0);
        batch.Previous = sequence;
        batch.Sequence = client.NextSequence();
        var retry = new CommitRetry(client.ServerCount, client.IsDatabase ? client.RetryWindow : TimeSpan.MaxValue);
        while (true)
        {
            shard.Closed.ThrowIfCancellationRequested();
            var attempted = time.GetTimestamp();
            if (await client.TryCommitAsync(shard.Claim, batch, shard.Closed).ConfigureAwait(false) is not { } failure)
                break;
            switch (retry.After(failure.Failure, time.GetElapsedTime(start), time.GetElapsedTime(attempted)))
            {
                case CommitStep.Fence:
                    throw retry.IsInDoubt ? new(ShardStoreFailure.OutcomeUnknown, failure.Message) : failure;
                case CommitStep.Reject:
                    Reject(failure);
                    return;
                case CommitStep.Wait:
                    await client.PauseAsync(retry.Waits, shard.Closed).ConfigureAwait(false);
                    break;
            }
        }

        Commit(batch);
        services.Trim();
    }

    private void Reject(ShardStoreException rejection)
    {
        lock (gate)
        {
            sentAt = 0;
            values.Reject(rejection, shard.NowMs);
        }
    }

    /// <summary>Ends a send, unless another batch is ready.</summary>
    private bool HasMore()
    {
        // Not under the lock, because it can start the move of values into the table.
        var source = services.Client.FindTable(shard.Claim.Namespace);
        lock (gate)
        {
            if (!shard.Closed.IsCancellationRequested)
                FollowTable(source);
            var hasMore = values.HasReady;
            Volatile.Write(ref isSending, hasMore);
            return hasMore;
        }
    }

    /// <summary>The member of this process can leave, and another can take its place.</summary>
    private void FollowTable(ILocalTable? source)
    {
        var table = source == Table?.Source ? Table : ShardTable.Of(source, shard.Claim);
        Table = table?.HasApplied(sequence) == true ? table : null;
        values.Follow(Table);
    }

    /// <summary>Applies a batch that was stored.</summary>
    private void Commit(WriteBatch batch)
    {
        lock (gate)
        {
            batch.Complete(null);
            if (shard.Closed.IsCancellationRequested)
                return;
            values.Commit();
            if (shard.Loader is null && values.Count >= services.Options.MinValuesForNote)
                recent ??= new(sequence);
            recent?.Add(batch.Changes, batch.Sequence, hasTable: Table is not null);
            sequence = batch.Sequence;
            sentAt = 0;
            var follower = shard.Follower;
            var delaysWork = false;
            foreach (var change in batch.Changes)
            {
                var key = change.Key;
                watchers.Wake(change);
                follower?.NoteStored(key);
                if (change.Value?.DueMs is not { } dueMs || change.Kind == ValueKind.Application)
                    continue;
                shard.Worker?.NoteDue(key, dueMs);
                delaysWork |= deferred.Concern(key.Key);
            }

            batch.Release();
            // A message is delivered only after the deletion of the one before it.
            if (delaysWork)
                deferred.Run();
        }
    }
}
