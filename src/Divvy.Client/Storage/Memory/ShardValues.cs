using Divvy.Rpc;
using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>The values of one shard: those that are stored, and the queued batches. Readers see only the former.
/// Writers see both, so that many updates of one key share one write; in return a batch that fails takes all later ones
/// with it, except for transactions that free space in a full store. Reads no clock, sends nothing, not
/// thread-safe.</summary>
/// <param name="shard">Its name, for messages.</param>
/// <param name="maxBytes">How much it may hold.</param>
/// <param name="resident">Empty if there is a cache, whose keys then hold their values.</param>
/// <param name="cache">The keys that are loaded, which alone may be used; null: all are.</param>
internal sealed class ShardValues(string shard, long maxBytes, ResidentValues resident, KeyCache? cache = null)
{
    public const int MaxBatches = 64;

    /// <summary>How long the deletion of what Divvy has stored for itself can wait for another write.</summary>
    private const long CleanupWaitMs = 2000;

    /// <summary>So many deletions are worth a batch of their own.</summary>
    private const int MaxWaitingDeletions = 64;

    /// <summary>More would leave gaps in the batches.</summary>
    private const int DeletionsAtOnce = 16;

    private readonly ExpiryIndex expiries = new(resident, isCached: cache is not null);
    private readonly List<WriteBatch> batches = [];
    private readonly FullStoreBackoff backoff = new();
    private WorkIndex? work;

    /// <summary>Without the receipts of idempotency keys, which have a limit of their own.</summary>
    private long storedBytes;

    private long receiptBytes;

    /// <summary>By how much the batches will change <see cref="storedBytes"/>.</summary>
    private long comingBytes;

    private long lastNowMs;

    /// <summary>The writes that have begun to enter a batch, and are not whole in it.</summary>
    private int partialWrites;

    public KeyCache? Cache => cache;

    /// <inheritdoc cref="ResidentValues.Table"/>
    public ShardTable? Table => resident.Table;

    /// <summary>Whether a batch waits to be sent, and none is in flight.</summary>
    public bool HasReady => batches is [{ IsSent: false }, ..];

    /// <summary>Memory has run out while a write was entering its batch, so no batch may be sent.</summary>
    public bool IsTorn => partialWrites > 0;

    public int Count { get; private set; }

    public long Bytes => storedBytes + receiptBytes;

    /// <summary>What counts towards the shard's limit.</summary>
    public long LimitedBytes => storedBytes;

    /// <summary>How much of its limit the shard has taken.</summary>
    public int FillPercent => (int)Math.Min(100, 100.0 * storedBytes / Math.Max(1, Limit));

    /// <summary>Lends the shard space beyond its share; null: it cannot borrow.</summary>
    public ResidentBudget? Lender { get; set; }

    /// <summary>Changes whenever unfinished work is stored or deleted (<see cref="Bookkeeping.IsWork"/>).</summary>
    public long WorkVersion { get; private set; }

    /// <summary>The keys that have values, if all are resident.</summary>
    public IEnumerable<string> ResidentKeys => resident.Keys;

    public WriteBatch? Newest => batches.Count > 0 ? batches[^1] : null;

    private long Limit => Lender is null ? maxBytes : Math.Max(maxBytes, storedBytes + Math.Max(0, Lender.FreeBytes));

    /// <summary>Takes a reading of the wall clock and returns it. If the clock was set back, what had expired by the
    /// reading before gets an expiry in the distant past, so that it stays expired until it is deleted.</summary>
    public long Observe(long nowMs)
    {
        if (nowMs < lastNowMs)
        {
            var inFlight = batches.Take(1).SelectMany(batch => batch.Changes.Keys);
            foreach (var key in expiries.Expired(lastNowMs).Select(expiry => expiry.Key).Concat(inFlight).ToList())
            {
                if (Find(key) is { } stored && !stored.IsLive(lastNowMs))
                    Store(key, stored.ExpiringAt(ResidentValues.LongAgoMs));
            }

            var queued = batches.SelectMany(batch => batch.Writes.Select(one => one.Changes).Append(batch.Changes));
            foreach (var changes in queued)
            {
                foreach (var (key, value) in changes.Where(one => one.Value?.IsLive(lastNowMs) == false).ToList())
                    changes.Add(new(key, value!.ExpiringAt(ResidentValues.LongAgoMs)));
            }
        }

        return lastNowMs = nowMs;
    }

    public StoredValue? Read(StateKey key, long nowMs) =>
        Find(key) is { } value && value.IsLive(nowMs) ? value : null;

    /// <summary>The value as it will be, expired or not.</summary>
    public StoredValue? ReadAhead(StateKey key)
    {
        for (var index = batches.Count - 1; index >= 0; index--)
        {
            if (batches[index].Changes.TryGetValue(key, out var value))
                return value;
        }

        return Find(key);
    }

    /// <summary>Whether a write of the value is queued or in flight.</summary>
    public bool IsChanging(StateKey key) => batches.Exists(batch => batch.Changes.ContainsKey(key));

    /// <summary>The values of a key whose names have a prefix, and that are stored or being changed.</summary>
    /// <param name="prefix">The key and the prefix.</param>
    /// <param name="nowMs">The time by which values expire.</param>
    /// <param name="first">The name of the first stored value to include. Default: the prefix.</param>
    /// <param name="count">How many stored values to include at most.</param>
    public List<StateKey> ListAhead(StateKey prefix, long nowMs, string? first = null, int count = int.MaxValue)
    {
        var changing = batches.SelectMany(batch => batch.Changes.Keys)
            .Where(one => one.Key == prefix.Key && one.Name.StartsWith(prefix.Name, StringComparison.Ordinal));
        var stored = From(prefix with { Name = first ?? prefix.Name }, prefix.Name, nowMs).Take(count);
        return [.. stored.Select(one => one.Key).Union(changing)];
    }

    /// <summary>The application's values of a key, or of all for null, in order.</summary>
    public List<StateKey> List(string? key, long nowMs) =>
    [
        .. from one in key is null ? resident.Keys.Order(StringComparer.Ordinal).AsEnumerable() : [key]
           from value in Of(one).All
           let found = new StateKey(one, value.Name)
           where value.Value.IsLive(nowMs) && !Bookkeeping.Includes(found.Name)
           select found,
    ];

    /// <summary>The stored values of a key whose names have a prefix, in order, from one of them on.</summary>
    public IEnumerable<(StateKey Key, StoredValue Value)> From(StateKey first, string prefix, long nowMs) =>
        Of(first).Between(first.Name, prefix + char.MaxValue).Where(one => one.Value.IsLive(nowMs))
            .Select(one => (first with { Name = one.Name }, one.Value));

    /// <inheritdoc cref="ExpiryIndex.Between"/>
    public IEnumerable<(long AtMs, StateKey Key)> Expiring((long AtMs, StateKey Key) after, long untilMs) =>
        expiries.Between(after, untilMs);

    /// <summary>The stored values that are unfinished work, if all values are resident.</summary>
    public IEnumerable<StateKey> WorkFrom((ulong Hash, StateKey Key) first) => work?.From(first) ?? [];

    /// <summary>Queues the changes of a transaction, and returns the batch that reports their outcome.</summary>
    /// <param name="changes">The changes, which must not be modified afterwards.</param>
    /// <param name="readKeys">The keys that the transaction has read.</param>
    /// <exception cref="ShardStoreException">A limit is reached; nothing has changed.</exception>
    public WriteBatch Add(ChangeSet changes, List<string>? readKeys = null)
    {
        var space = default(SpaceUse);
        foreach (var change in changes)
            space.Add(change, ReadAhead(change.Key));
        CheckLimits(changes, space);
        var needsRoom = space.Demand == SpaceDemand.NeedsRoom;
        if (needsRoom)
            backoff.ThrowIfDelaying(lastNowMs);
        var write = new QueuedWrite(changes, readKeys, space, needsRoom ? null : new WriteBatch());
        if (batches.Count >= MaxBatches && FindOpenBatch(write) is null)
        {
            throw new ShardStoreException(
                ShardStoreFailure.Overloaded, $"{MaxBatches} batches of shard {shard} are queued; retry later.");
        }

        var batch = Enqueue(write);
        return write.Own ?? batch;
    }

    private void CheckLimits(ChangeSet changes, SpaceUse space)
    {
        if (!Fits(changes.Count, space.Bytes))
        {
            throw new ShardStoreException(
                ShardStoreFailure.TooLarge,
                $"The transaction changes {changes.Count} values of {space.Bytes} bytes; the limits are"
                + $" {ValueMethods.MaxChanges} and {ValueMethods.MaxBytes}.");
        }

        var usedBytes = storedBytes + comingBytes;
        if (space.Exceeds(maxBytes, usedBytes) && space.Exceeds(Limit, usedBytes))
        {
            throw new ShardStoreException(
                ShardStoreFailure.Full,
                $"Shard {shard} would hold more than {Limit} bytes, its share of Divvy:Store:MaxBytes: delete"
                + " values, raise the limit, or set Divvy:Store:Loading to OnDemand.");
        }

        if (space.LimitedGrowth > 0 && cache?.Find(changes[0].Key.Key) is { } loaded
            && space.Exceeds(KeyCache.MaxKeyBytes, loaded.Bytes))
        {
            throw new ShardStoreException(
                ShardStoreFailure.Full,
                $"The values of '{loaded.Key}' would have more than {KeyCache.MaxKeyBytes} bytes. They are loaded"
                + " together, so spread them over several keys.");
        }
    }

    /// <summary>Queues the deletion of what has expired, and leaves most of the queue to writers.</summary>
    /// <returns>False: some of it has to wait.</returns>
    public bool Expire(long nowMs)
    {
        var expired = expiries.Expired(nowMs).Where(one => ReadAhead(one.Key)?.IsLive(nowMs) == false);
        foreach (var some in expired.Chunk(DeletionsAtOnce))
        {
            if (batches.Count > MaxBatches / 4)
                return false;
            var deletions = new ChangeSet(some.Length);
            foreach (var (_, key) in some)
                deletions.Add(new(key, null));
            Add(deletions);
        }

        return true;
    }

    /// <summary>Whether values have expired, and whether their deletion can wait for another write. Watchers wait for
    /// the deletion of the application's values.</summary>
    public (bool HasAny, bool CanWait) FindExpired(long nowMs)
    {
        var expired = expiries.Expired(nowMs, MaxWaitingDeletions).Take(MaxWaitingDeletions).ToList();
        var canWait = expired.Count < MaxWaitingDeletions
            && expired.TrueForAll(one => one.AtMs > nowMs - CleanupWaitMs && Bookkeeping.Includes(one.Key.Name));
        return (expired.Count > 0, canWait);
    }

    /// <summary>The batch to send; null: there is none, or one is on its way.</summary>
    /// <exception cref="InvalidOperationException">A batch is torn.</exception>
    public WriteBatch? TakeReady()
    {
        if (IsTorn)
            throw new InvalidOperationException("Memory has run out while a transaction was being queued.");
        if (batches is not [{ IsSent: false } first, ..])
            return null;
        first.IsSent = true;
        if (resident.Table is not null)
        {
            foreach (var change in first.Changes)
                resident.Hold(change.Key);
        }

        return first;
    }

    /// <summary>The store has the batch that was on its way.</summary>
    public void Commit()
    {
        var before = storedBytes;
        foreach (var (key, value) in batches[0].Changes)
        {
            Store(key, value);
            if (Bookkeeping.IsWork(key.Name))
                WorkVersion++;
        }

        comingBytes -= storedBytes - before;
        backoff.NoteStored(batches[0].Demand);
        batches.RemoveAt(0);
    }

    /// <summary>The store has rejected the batch that was on its way. This fails all queued transactions, except for
    /// those that a full store might still accept and that have not seen a failed one. They are queued again.</summary>
    public void Reject(ShardStoreException rejection, long nowMs)
    {
        var rejected = Abandon();
        if (rejection.Failure == ShardStoreFailure.Full && rejected.Count > 0)
        {
            backoff.NoteRejected(rejection, nowMs);
            Requeue(rejected, below: rejected[0].Demand);
        }

        foreach (var batch in rejected)
            batch.Complete(rejection);
    }

    /// <summary>Takes the transactions with a lower demand out of the batches.</summary>
    private void Requeue(List<WriteBatch> rejected, SpaceDemand below)
    {
        HashSet<string> failedKeys = [];
        foreach (var batch in rejected)
        {
            foreach (var write in batch.Writes)
            {
                var mightFit = write.Space.Demand < below;
                if (mightFit && !write.Uses(failedKeys))
                {
                    Enqueue(write);
                    continue;
                }

                failedKeys.UnionWith(write.ChangedKeys);
                if (mightFit)
                {
                    write.Own!.Complete(new ShardStoreException(
                        ShardStoreFailure.Unavailable,
                        "The write depends on an earlier one that the full store has rejected; retry it."));
                }
            }

            batch.Writes.RemoveAll(write => write.Space.Demand < below);
        }
    }

    /// <summary>Forgets all batches, and returns them.</summary>
    public List<WriteBatch> Abandon()
    {
        List<WriteBatch> all = [.. batches];
        batches.Clear();
        comingBytes = 0;
        return all;
    }

    /// <summary>Notes what the engine has.</summary>
    public void Store(StateEntry entry) =>
        Store(entry.Key, EntryCodec.Decode(entry.Value.GetValueOrDefault(), entry.ExpiresMs));

    /// <summary>Loads an empty shard from a table that has applied the owner's claim.</summary>
    /// <param name="table">The table.</param>
    /// <param name="goOn">Called for each key. It throws to end the load.</param>
    public void Load(ShardTable table, Action goOn)
    {
        resident.Attach(table);
        string? key = null;
        var values = default(NamedValues);
        foreach (var (found, value) in table.Scan())
        {
            if (key is not null && found.Key != key)
            {
                resident.Load(key, values);
                values = default;
                goOn();
            }

            key = found.Key;
            if (!Bookkeeping.IsKeyReceipt(found.Name))
                values.Set(found.Name, value);
            Tally(found, null, value);
        }

        if (key is not null)
            resident.Load(key, values);
    }

    /// <summary>Chooses where resident values are read from. No batch may be in flight.</summary>
    /// <param name="table">A table that has applied the last batch. Null: there is none.</param>
    public void Follow(ShardTable? table)
    {
        if (cache is not null)
            return;
        if (table == resident.Table)
        {
            resident.Release();
            return;
        }

        if (table is null)
            resident.Detach();
        else
            resident.Attach(table);
        expiries.Rebuild();
    }

    /// <summary>Removes the values of a key from memory. No batch may change them.</summary>
    public void Forget(StateKey part)
    {
        foreach (var (name, _) in Of(part).All.ToList())
            Store(part with { Name = name }, null);
    }

    /// <summary>Does the same for a part of a resident key (<see cref="KeyCache.PartOf"/>).</summary>
    public void ForgetPart(StateKey part)
    {
        var names = part.Name is ""
            ? Of(part).All.Select(one => one.Name).Where(name => !Bookkeeping.IsLoadedAlone(name))
            : [part.Name];
        foreach (var name in names.ToList())
            Store(part with { Name = name }, null);
    }

    /// <summary>Removes the resident receipts of some keys from memory. No batch may change them.</summary>
    public void ForgetReceipts(IReadOnlySet<string> keys)
    {
        foreach (var receipt in resident.Receipts.Keys.Where(one => keys.Contains(one.Key)).ToList())
            Store(receipt, null);
    }

    private StoredValue? Find(StateKey key) => cache is null ? resident.Find(key) : Of(key).Find(key.Name);

    private NamedValues Of(StateKey value) =>
        cache is null ? resident.Of(value.Key) : cache.Find(value)?.Values ?? default;

    private void Store(StateKey key, StoredValue? value)
    {
        var former = cache is null ? resident.Set(key, value) : cache.Find(key)!.Values.Set(key.Name, value);
        Tally(key, former, value);
    }

    private void Tally(StateKey key, StoredValue? former, StoredValue? value)
    {
        Count += (value is null ? 0 : 1) - (former is null ? 0 : 1);
        var growth = SpaceUse.RoomOf(key, value) - SpaceUse.RoomOf(key, former);
        if (Bookkeeping.IsOfKeys(key.Name))
            receiptBytes += growth;
        else
            storedBytes += growth;
        cache?.Resize(key, growth);
        if (cache is null && (former is null || value is null) && Bookkeeping.IsWork(key.Name))
            IndexWork(key, exists: value is not null);
        expiries.Move(key, EntryCodec.ExpiryOf(former), EntryCodec.ExpiryOf(value));
    }

    private void IndexWork(StateKey key, bool exists)
    {
        work ??= new();
        if (exists)
            work.Add(key);
        else
            work.Remove(key);
    }

    private static bool Fits(int count, long bytes) =>
        count <= ValueMethods.MaxChanges && bytes <= ValueMethods.MaxBytes;

    private WriteBatch? FindOpenBatch(in QueuedWrite write) =>
        Newest is { IsSent: false } open
        && Fits(open.Changes.Count + write.Changes.Count, open.Bytes + write.Space.Bytes)
            ? open
            : null;

    private WriteBatch Enqueue(in QueuedWrite write)
    {
        partialWrites++;
        if (FindOpenBatch(write) is not { } batch)
        {
            batch = new WriteBatch();
            batches.Add(batch);
        }

        foreach (var change in write.Changes)
        {
            var key = change.Key;
            batch.Changes.Add(change);
            // The writer holds the pages that exist already.
            if (Bookkeeping.IsLoadedAlone(key.Name))
                cache?.AddNewPage(key);
            cache?.Find(key)!.Written = batch.Outcome.Task;
        }

        batch.Writes.Add(write);
        batch.Bytes += write.Space.Bytes;
        if (write.Space.Demand > batch.Demand)
            batch.Demand = write.Space.Demand;
        comingBytes += write.Space.LimitedGrowth;
        partialWrites--;
        return batch;
    }
}
