namespace Divvy.Client.Storage;

/// <summary>Loads the keys of one shard on demand, and keeps them in memory while they are used. Concurrent loads of a
/// key are shared. Thread-safe.</summary>
/// <remarks>A key with a pending write is never evicted, so a load always finds what memory last held.</remarks>
/// <param name="gate">The shard's lock.</param>
/// <param name="values">The shard's values.</param>
/// <param name="cache">The keys that they hold.</param>
/// <param name="read">Reads keys from the engine.</param>
/// <param name="trim">Evicts keys of all shards until they fit the budget.</param>
internal sealed class KeyLoader(
    Lock gate,
    ShardValues values,
    KeyCache cache,
    Func<IReadOnlyList<StateKey>, ValueTask<StatePage>> read,
    Action trim)
{
    public const int MaxLoads = 4096;

    /// <summary>Few, because the reads of requests need the same connections.</summary>
    private const int WarmReadSize = 64;

    /// <summary>For each key, the last of the transactions that wait for its load.</summary>
    private readonly Dictionary<string, Task> turns = [];

    private ShardStoreException? closedBy;
    private long uses;
    private long misses;

    /// <summary>Completes when the transactions that wait for a load have run.</summary>
    public Task Turns
    {
        get
        {
            lock (gate)
                return Task.WhenAll(turns.Values);
        }
    }

    /// <summary>Keeps keys in memory until <see cref="Release"/>, and loads the missing ones in one read.</summary>
    /// <param name="keys">The keys, or pages (<see cref="KeyCache.PartOf"/>).</param>
    /// <param name="isUse">False for background work, which does not protect a key from eviction later.</param>
    public Hold Take(ReadOnlySpan<StateKey> keys, bool isUse = true)
    {
        foreach (var key in keys)
            ShardTransaction.CheckText(key.Key);
        var held = new CachedKey[keys.Length];
        List<CachedKey>? missing = null;
        List<Task<Exception?>>? loads = null;
        lock (gate)
        {
            if (closedBy is { } closed)
                throw new ShardStoreException(closed.Failure, closed.Message);
            if (isUse && cache.LoadingCount >= MaxLoads && cache.Find(keys[0]) is null)
            {
                throw new ShardStoreException(
                    ShardStoreFailure.Overloaded, $"{MaxLoads} keys of the shard are being loaded; retry later.");
            }

            for (var index = 0; index < keys.Length; index++)
            {
                // A key that is used only once is the first to go.
                if (cache.Find(keys[index]) is { } key)
                    key.IsReferenced |= isUse;
                else
                    (missing ??= []).Add(key = cache.BeginLoad(KeyCache.PartOf(keys[index])));
                key.Users++;
                if ((held[index] = key).Loading is { } loading)
                    (loads ??= []).Add(loading.Task);
            }

            if (isUse)
            {
                uses += keys.Length;
                misses += loads?.Count ?? 0;
            }
        }

        if (missing is not null)
            _ = LoadAsync(missing);
        return new(held, loads is null ? Task.CompletedTask : AwaitAsync(loads));
    }

    public void Release(Hold hold)
    {
        lock (gate)
        {
            foreach (var key in hold.Keys)
                key.Users--;
        }
    }

    /// <summary>Runs a transaction when its key is in memory, after those that were started before it.</summary>
    public async ValueTask<T> RunAsync<T>(string key, Func<T> transaction)
    {
        var hold = Take([key]);
        TaskCompletionSource? turn = null;
        try
        {
            Task? before;
            lock (gate)
            {
                if (turns.TryGetValue(key, out before) || !hold.Loaded.IsCompleted)
                    turns[key] = (turn = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            await (before ?? Task.CompletedTask).ConfigureAwait(false);
            await hold.Loaded.ConfigureAwait(false);
            return transaction();
        }
        finally
        {
            lock (gate)
            {
                hold.Keys[0].Users--;
                if (turn is not null && turns[key] == turn.Task)
                    turns.Remove(key);
            }

            turn?.SetResult();
        }
    }

    /// <inheritdoc cref="KeyCache.Sweep"/>
    public void Sweep()
    {
        lock (gate)
            cache.Sweep(values.Forget);
    }

    /// <summary>Loads keys that will probably be used, one read after the other. It rests between them, because the
    /// requests that have waited for the move need the database first.</summary>
    public async Task WarmAsync(IEnumerable<string> keys, TimeProvider time)
    {
        try
        {
            var rest = TimeSpan.Zero;
            foreach (var some in keys.Chunk(WarmReadSize))
            {
                await Task.Delay(rest, time).ConfigureAwait(false);
                var start = time.GetTimestamp();
                var hold = Take([.. some], isUse: false);
                Release(hold);
                await hold.Loaded.ConfigureAwait(false);
                rest = 2 * time.GetElapsedTime(start);
            }
        }
        catch (Exception failure) when (failure is ShardStoreException or ArgumentException)
        {
            // The rest is loaded when it is used.
        }
    }

    /// <summary>How many uses since the last call have found their key in memory, and how many have not.</summary>
    public (long Hits, long Misses) TakeCounts()
    {
        lock (gate)
        {
            var counts = (uses - misses, misses);
            uses = 0;
            misses = 0;
            return counts;
        }
    }

    public List<string> Warmest(int count)
    {
        lock (gate)
            return [.. cache.Warmest().Take(count)];
    }

    /// <summary>Call it under the lock.</summary>
    public void Close(ShardStoreException reason)
    {
        closedBy ??= reason;
        cache.Release();
    }

    private static async Task AwaitAsync(List<Task<Exception?>> loads)
    {
        foreach (var load in loads)
        {
            // The waiters share the failure, and each needs a stack trace of its own.
            switch (await load.ConfigureAwait(false))
            {
                case ShardStoreException failure:
                    throw new ShardStoreException(failure.Failure, failure.Message, failure.InnerException);
                case { } failure:
                    throw new ShardStoreException(ShardStoreFailure.Refused, failure.Message, failure);
            }
        }
    }

    private async Task LoadAsync(List<CachedKey> keys)
    {
        (StatePage? Page, Exception? Failure) result = default;
        try
        {
            result.Page = await read(keys.ConvertAll(key => key.Part)).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            result.Failure = failure;
        }

        lock (gate)
        {
            var failure = result.Failure as ShardStoreException ?? closedBy ?? result.Failure;
            if (failure is null)
            {
                // All values of a key share its text.
                foreach (var entry in result.Page!.Entries)
                    values.Store(entry with { Key = new(cache.Find(entry.Key)!.Key, entry.Key.Name) });
            }

            keys.ForEach(key => cache.EndLoad(key, failure));
        }

        trim();
    }

    /// <summary>Keys that stay in memory.</summary>
    /// <param name="Keys">The keys.</param>
    /// <param name="Loaded">Completes when they can be read, or fails.</param>
    public readonly record struct Hold(CachedKey[] Keys, Task Loaded);
}
