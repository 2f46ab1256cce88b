using Divvy.Rpc;

namespace Divvy.Client.Storage;

/// <summary>The values of one shard: what is stored, and the batches that are to be. Readers see the first alone.
/// Writers see both, so that many updates of one key share one write; in return a batch that fails takes all later ones
/// with it. Reads no clock, sends nothing, not thread-safe.</summary>
/// <param name="shard">Its name, for messages.</param>
/// <param name="maxBytes">How much it may hold.</param>
/// <param name="cache">The keys that are loaded, which alone may be used; null: all are.</param>
internal sealed class ShardValues(string shard, long maxBytes, KeyCache? cache = null)
{
    public const int MaxBatches = 64;

    /// <summary>Empty if there is a cache, whose keys then hold their values.</summary>
    private readonly ResidentValues resident = new();

    private readonly SortedSet<(long AtMs, StateKey Key)> expiries = [];
    private readonly List<WriteBatch> batches = [];
    private long storedBytes;

    /// <summary>By how much the batches will change <see cref="storedBytes"/>.</summary>
    private long comingBytes;

    private long lastNowMs;

    public KeyCache? Cache => cache;

    public int Count { get; private set; }

    public long Bytes => storedBytes;

    public WriteBatch? Newest => batches.Count > 0 ? batches[^1] : null;

    /// <summary>Takes a reading of the wall clock and returns it. If the clock was set back, what had expired by the
    /// reading before gets an expiry in the distant past, so that it stays expired until it is deleted.</summary>
    public long Observe(long nowMs)
    {
        if (nowMs < lastNowMs)
        {
            foreach (var (_, key) in expiries.TakeWhile(expiry => expiry.AtMs <= lastNowMs).ToList())
                Store(key, Of(key.Key).Find(key.Name)! with { ExpiresMs = 1 });
            foreach (var batch in batches)
            {
                foreach (var (key, value) in batch.Changes.Where(one => one.Value?.IsLive(lastNowMs) == false).ToList())
                    batch.Changes[key] = value! with { ExpiresMs = 1 };
            }
        }

        return lastNowMs = nowMs;
    }

    public StoredValue? Read(StateKey key, long nowMs) =>
        Of(key.Key).Find(key.Name) is { } value && value.IsLive(nowMs) ? value : null;

    /// <summary>The value as it will be, expired or not.</summary>
    public StoredValue? ReadAhead(StateKey key)
    {
        for (var index = batches.Count - 1; index >= 0; index--)
        {
            if (batches[index].Changes.TryGetValue(key, out var value))
                return value;
        }

        return Of(key.Key).Find(key.Name);
    }

    /// <summary>The application's values of a key, or of all for null, in order.</summary>
    public List<StateKey> List(string? key, long nowMs) =>
    [
        .. from one in key is null ? resident.Keys.Order(StringComparer.Ordinal).AsEnumerable() : [key]
           from value in Of(one).All
           let found = new StateKey(one, value.Name)
           where value.Value.IsLive(nowMs) && !Bookkeeping.Includes(found)
           select found,
    ];

    /// <summary>The stored values of a key whose names have a prefix, in order, from one of them on.</summary>
    public IEnumerable<(StateKey Key, StoredValue Value)> From(StateKey first, string prefix, long nowMs) =>
        Of(first.Key).Between(first.Name, prefix + char.MaxValue).Where(one => one.Value.IsLive(nowMs))
            .Select(one => (first with { Name = one.Name }, one.Value));

    /// <summary>The stored values that expire in a period, in order.</summary>
    public IEnumerable<(long AtMs, StateKey Key)> Expiring((long AtMs, StateKey Key) after, long untilMs) =>
        expiries.GetViewBetween(after, (untilMs + 1, "")).Where(one => one != after && one.AtMs <= untilMs);

    /// <summary>Queues the changes of a transaction.</summary>
    /// <exception cref="ShardStoreException">A limit is reached; nothing has changed.</exception>
    public void Add(Dictionary<StateKey, StoredValue?> changes)
    {
        var (bytes, growth) = (0L, 0L);
        foreach (var (key, value) in changes)
        {
            bytes += StoredValue.SizeOf(key, value);
            growth += RoomOf(key, value) - RoomOf(key, ReadAhead(key));
        }

        if (!Fits(changes.Count, bytes))
        {
            throw new ShardStoreException(
                ShardStoreFailure.TooLarge,
                $"The transaction changes {changes.Count} values of {bytes} bytes; the limits are"
                + $" {ValueMethods.MaxChanges} and {ValueMethods.MaxBytes}.");
        }

        if (growth > 0 && storedBytes + comingBytes + growth > maxBytes)
        {
            throw new ShardStoreException(
                ShardStoreFailure.Full,
                $"Shard {shard} would hold more than {maxBytes} bytes, its share of Divvy:Store:MaxBytes: delete"
                + " values, raise the limit, or set Divvy:Store:Loading to OnDemand.");
        }

        if (growth > 0 && cache?.Find(changes.First().Key.Key) is { } loaded
            && loaded.Bytes + growth > KeyCache.MaxKeyBytes)
        {
            throw new ShardStoreException(
                ShardStoreFailure.Full,
                $"The values of '{loaded.Key}' would have more than {KeyCache.MaxKeyBytes} bytes. They are loaded"
                + " together, so spread them over several keys.");
        }

        var batch = BatchFor(changes.Count, bytes);
        foreach (var (key, value) in changes)
        {
            batch.Changes[key] = value;
            cache?.Find(key.Key)!.Written = batch.Outcome.Task;
        }

        batch.Bytes += bytes;
        comingBytes += growth;
    }

    /// <summary>Queues the deletion of what has expired, and leaves most of the queue to writers.</summary>
    public void Expire(long nowMs)
    {
        foreach (var (atMs, key) in expiries)
        {
            if (atMs > nowMs || batches.Count > MaxBatches / 4)
                return;
            if (ReadAhead(key)?.IsLive(nowMs) == false)
                Add(new() { [key] = null });
        }
    }

    /// <summary>The batch to send; null: there is none, or one is on its way.</summary>
    public WriteBatch? TakeReady()
    {
        if (batches is not [{ IsSent: false } first, ..])
            return null;
        first.IsSent = true;
        return first;
    }

    /// <summary>The store has the batch that was on its way.</summary>
    public void Commit()
    {
        var before = storedBytes;
        foreach (var (key, value) in batches[0].Changes)
            Store(key, value);
        comingBytes -= storedBytes - before;
        batches.RemoveAt(0);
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
        Store(entry.Key, StoredValue.Of(entry.Value.GetValueOrDefault(), entry.ExpiresMs));

    /// <summary>Removes the values of a key from memory. No batch may change them.</summary>
    public void Forget(string key)
    {
        foreach (var (name, _) in Of(key).All.ToList())
            Store(new(key, name), null);
    }

    private NamedValues Of(string key) =>
        cache is null ? resident.Of(key) : cache.Find(key)?.Values ?? default;

    private void Store(StateKey key, StoredValue? value)
    {
        var former = cache is null ? resident.Set(key, value) : cache.Find(key.Key)!.Values.Set(key.Name, value);
        Count += (value is null ? 0 : 1) - (former is null ? 0 : 1);
        var growth = RoomOf(key, value) - RoomOf(key, former);
        storedBytes += growth;
        cache?.Resize(key.Key, growth);
        if (former?.ExpiresMs == value?.ExpiresMs)
            return;
        if (former is { ExpiresMs: not 0 })
            expiries.Remove((former.ExpiresMs, key));
        if (value is { ExpiresMs: not 0 })
            expiries.Add((value.ExpiresMs, key));
    }

    private static int RoomOf(StateKey key, StoredValue? value) => value is null ? 0 : StoredValue.SizeOf(key, value);

    private static bool Fits(int count, long bytes) =>
        count <= ValueMethods.MaxChanges && bytes <= ValueMethods.MaxBytes;

    private WriteBatch BatchFor(int count, long bytes)
    {
        if (Newest is { IsSent: false } open && Fits(open.Changes.Count + count, open.Bytes + bytes))
            return open;
        if (batches.Count == MaxBatches)
        {
            throw new ShardStoreException(
                ShardStoreFailure.Overloaded, $"{MaxBatches} batches of shard {shard} are queued; retry later.");
        }

        batches.Add(new WriteBatch());
        return batches[^1];
    }
}
