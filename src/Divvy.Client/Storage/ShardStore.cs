using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Divvy.Client.Hosting;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>A durable key-value store for the shards that this instance owns. Reads come from memory. A write completes
/// when a majority of store members, or the database, has it on disk; writes from a former owner are rejected. Failures
/// throw <see cref="ShardStoreException"/>. Cancelling a write stops the wait, not the write. A thread-safe
/// singleton.</summary>
public sealed class ShardStore
{
    [ThreadStatic]
    private static bool isInTransaction;

    private static readonly AsyncLocal<Action<ShardTransaction>?> afterChanges = new();

    private readonly OpenShards shards;
    private readonly Func<bool> hasSession;

    internal ShardStore(OpenShards shards, Func<bool> hasSession) =>
        (this.shards, this.hasSession) = (shards, hasSession);

    /// <summary>Adds to each transaction of the current flow of control that changes something.</summary>
    internal static void AfterChanges(Action<ShardTransaction> add) => afterChanges.Value = add;

    /// <summary>Gets a copy of the stored value, or the type's default if there is none. Values must be resident.
    /// </summary>
    public T? Get<T>(StateKey key) => Read<T>(Resident().ShardOf(key.Key), key.Resolve());

    /// <summary>Gets a copy of the stored value, or the type's default if there is none.</summary>
    public async ValueTask<T?> GetAsync<T>(StateKey key, CancellationToken cancellationToken = default) =>
        ValueReader.Read<T>(key, await FindAsync(key, cancellationToken).ConfigureAwait(false), shards.Options);

    /// <summary>Whether a value is stored. Values must be resident.</summary>
    public bool Contains(StateKey key) => Resident().ShardOf(key.Key).Read(key.Resolve()) is not null;

    /// <summary>Whether a value is stored.</summary>
    public async ValueTask<bool> ContainsAsync(StateKey key, CancellationToken cancellationToken = default) =>
        await FindAsync(key, cancellationToken).ConfigureAwait(false) is not null;

    /// <summary>Lists the values stored under a key, ordered by name. Values must be resident.</summary>
    public IReadOnlyList<StateKey> List(string key) => Resident().ShardOf(key).List(RequestKey.Resolve(key));

    /// <summary>Lists the values stored under a key, ordered by name.</summary>
    public async ValueTask<IReadOnlyList<StateKey>> ListAsync(
        string key, CancellationToken cancellationToken = default) =>
        await ShardOf(key).UseAsync(
            key = RequestKey.Resolve(key), key, static (shard, key) => shard.List(key), cancellationToken)
            .ConfigureAwait(false);

    /// <summary>Lists the values in one shard, for example in the handler of a call to all shards. Values must be
    /// resident.</summary>
    public IReadOnlyList<StateKey> ListShard(ShardId shard) => Resident().ShardOf(shard).List(null);

    /// <summary>Lists the values in one shard, in no particular order. On demand, it reads them page by page without
    /// keeping them, and may or may not see concurrent writes.</summary>
    public IAsyncEnumerable<StateKey> ListShardAsync(ShardId shard, CancellationToken cancellationToken = default) =>
        ListPagesAsync([ShardOf(shard)], cancellationToken);

    /// <summary>Lists the values in all shards that this instance owns, grouped by shard. Values must be resident.
    /// </summary>
    public IReadOnlyList<StateKey> ListOwned() => [.. Resident().Owned().SelectMany(shard => shard.List(null))];

    /// <summary>Lists the values in all shards that this instance owns now, as <see cref="ListShardAsync"/> does. On
    /// demand, it fails if one of them moves away meanwhile.</summary>
    public IAsyncEnumerable<StateKey> ListOwnedAsync(CancellationToken cancellationToken = default) =>
        ListPagesAsync(Owned(), cancellationToken);

    /// <summary>Stores a value. It expires after <paramref name="expiresIn"/>, or never if that is null. Stored
    /// members that <typeparamref name="T"/> does not know are kept, as in <see cref="ShardTransaction.Set"/>.
    /// </summary>
    public Task SetAsync<T>(
        StateKey key, T value, TimeSpan? expiresIn = null, CancellationToken cancellationToken = default) =>
        TransactAsync(key.Key, transaction => Set(transaction, key, value, expiresIn), cancellationToken);

    /// <summary>Applies <paramref name="update"/> to the value, or to the type's default if there is none, and stores
    /// and returns the result. The function runs under the same rules as in <see cref="TransactAsync"/>.</summary>
    public Task<T> UpdateAsync<T>(
        StateKey key, Func<T?, T> update, TimeSpan? expiresIn = null, CancellationToken cancellationToken = default) =>
        TransactAsync(
            key.Key, transaction => Set(transaction, key, update(transaction.Get<T>(key)), expiresIn),
            cancellationToken);

    /// <summary>Deletes a value. Returns false if it did not exist.</summary>
    public Task<bool> DeleteAsync(StateKey key, CancellationToken cancellationToken = default) =>
        TransactAsync(key.Key, transaction => transaction.Delete(key), cancellationToken);

    /// <summary>Atomically changes several values in a key's shard. <paramref name="body"/> runs once and blocks the
    /// shard, so it must be fast. If it throws, nothing changes.</summary>
    public async Task<T> TransactAsync<T>(
        string key, Func<ShardTransaction, T> body, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(body);
        cancellationToken.ThrowIfCancellationRequested();
        shards.AmbientTransactions.Check();
        return await ShardOf(key)
            .TransactAsync(RequestKey.Resolve(key), transaction => Guarded(body, transaction), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Yields the current value, then the latest value after each change. A slow reader skips values.
    /// Completes without an exception when the shard is released or the token is cancelled. In a request, pass the
    /// request's token or <c>Shard.Leaving</c>, because a move waits for the request.</summary>
    public async IAsyncEnumerable<T?> WatchAsync<T>(
        StateKey key, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var shard = ShardOf(key.Key);
        key = key.Resolve();
        var changed = Channel.CreateBounded<bool>(1);
        Action wake = () => changed.Writer.TryWrite(true);
        using var cancelled = cancellationToken.Register(wake);
        var hold = shard.Loader?.Take([key.Key]);
        shard.Watch(key, wake);
        try
        {
            await (hold?.Loaded ?? Task.CompletedTask).WaitAsync(cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (hold?.Loaded is { IsFaulted: true } failed && shard.IsOpen)
                await failed.ConfigureAwait(false);
            while (shard.IsOpen && !cancellationToken.IsCancellationRequested)
            {
                yield return Read<T>(shard, key);
                await changed.Reader.ReadAsync(CancellationToken.None).ConfigureAwait(false);
            }
        }
        finally
        {
            shard.Unwatch(key, wake);
            if (hold is { } held)
                shard.Loader!.Release(held);
        }
    }

    private static async IAsyncEnumerable<StateKey> ListPagesAsync(
        IEnumerable<OpenShard> owned, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var shard in owned)
        {
            var from = "";
            do
            {
                var page = shard.Loader is null
                    ? null
                    : await shard.ScanAsync(from, cancellationToken).ConfigureAwait(false);
                var keys = page?.Entries.Select(entry => entry.Key).Where(key => !Bookkeeping.Includes(key.Name));
                foreach (var key in keys ?? shard.List(null))
                    yield return key;
                from = page?.Next ?? "";
            }
            while (from.Length > 0);
        }
    }

    private static T Set<T>(ShardTransaction transaction, StateKey key, T value, TimeSpan? expiresIn)
    {
        transaction.Set(key, value, expiresIn);
        return value;
    }

    private static T Guarded<T>(Func<ShardTransaction, T> body, ShardTransaction transaction)
    {
        isInTransaction = true;
        try
        {
            var result = body(transaction);
            if (transaction.Changes.Count > 0)
                afterChanges.Value?.Invoke(transaction);
            return result;
        }
        finally
        {
            isInTransaction = false;
        }
    }

    private T? Read<T>(OpenShard shard, StateKey key) => ValueReader.Read<T>(key, shard.Read(key), shards.Options);

    private ValueTask<StoredValue?> FindAsync(StateKey key, CancellationToken cancellationToken) =>
        ShardOf(key.Key).UseAsync(
            RequestKey.Resolve(key.Key), key.Resolve(), static (shard, key) => shard.Read(key), cancellationToken);

    // Also for a key that happens to be in memory, so that such code fails on its first run.
    private ShardStore Resident([CallerMemberName] string method = "") => shards.Budget is null
        ? this
        : throw new InvalidOperationException($"Values are loaded on demand: use {method}Async instead of {method}.");

    private List<OpenShard> Owned()
    {
        RequestKey.Current?.HasListedOwned = true;
        if (!MayAnswer())
            return [];
        shards.RejectIfReloading(_ => true);
        return [.. shards.All];
    }

    private OpenShard ShardOf(ShardId id)
    {
        return Find() ?? FindAfterMiss(shard => shard.Shard == id, Find)
            ?? throw new ShardStoreException(ShardStoreFailure.NotOwner, $"This instance does not own shard {id}.");

        OpenShard? Find() => MayAnswer() ? shards.All.FirstOrDefault(open => open.Shard.Shard == id) : null;
    }

    /// <summary>A reload can have ended since the first search.</summary>
    private OpenShard? FindAfterMiss(Predicate<ShardContext> which, Func<OpenShard?> find)
    {
        shards.RejectIfReloading(which);
        return find();
    }

    // Two transactions that looked into each other's shards would wait for each other for ever.
    private bool MayAnswer() => isInTransaction
        ? throw new InvalidOperationException("Inside an update or transaction use the transaction, not the store.")
        : hasSession();

    private OpenShard ShardOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        key = RequestKey.Resolve(key);
        var hash = KeyHash.Of(key);
        var shard = Find(hash) ?? FindAfterMiss(hash) ?? throw NotOwner(key);
        shards.ForeignKeys.Check(key, shard.Shard);
        return shard;
    }

    private OpenShard? Find(ulong hash) => MayAnswer() ? shards.Find(hash) : null;

    private OpenShard? FindAfterMiss(ulong hash) =>
        FindAfterMiss(shard => shard.Range.Contains(hash), () => Find(hash));

    private ShardStoreException NotOwner(string key)
    {
        // If the request's own shard is gone too, the key may be right.
        var remedy = RequestKey.Current is { } request && hasSession()
            && shards.All.Any(own => request.IsIn(own.Shard))
            ? request.DescribeForeign(key)
            : "Use a key in an endpoint with RequireShard for that key, or in the handler of a call to it.";
        return new(ShardStoreFailure.NotOwner, $"This instance does not own the shard of '{key}'. {remedy}");
    }
}
