using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Divvy.Client.Hosting;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Client.Storage;

/// <summary>A durable key-value store for the shards that this instance owns. Reads come from memory. A write completes
/// when a majority of store members have it on disk; writes from a former owner are rejected. Failures throw
/// <see cref="ShardStoreException"/>. Cancelling a write stops the wait, not the write. A thread-safe
/// singleton.</summary>
public sealed class ShardStore
{
    [ThreadStatic]
    private static bool isInTransaction;

    private readonly OpenShards shards;
    private readonly Func<bool> hasSession;

    internal ShardStore(OpenShards shards, Func<bool> hasSession) =>
        (this.shards, this.hasSession) = (shards, hasSession);

    /// <summary>Gets a copy of the stored value, or the type's default if there is none.</summary>
    public T? Get<T>(StateKey key) => Read<T>(ShardOf(key.Key), key.Resolve());

    /// <summary>Whether a value is stored.</summary>
    public bool Contains(StateKey key) => ShardOf(key.Key).Read(key.Resolve()) is not null;

    /// <summary>Lists the values stored under a key, ordered by name.</summary>
    public IReadOnlyList<StateKey> List(string key) => ShardOf(key).List(RequestKey.Resolve(key));

    /// <summary>Lists the values in one shard, for example in the handler of a call to all shards.</summary>
    public IReadOnlyList<StateKey> ListShard(ShardId shard) =>
        (MayAnswer() ? shards.All.FirstOrDefault(open => open.Shard.Shard == shard) : null)?.List(null)
        ?? throw new ShardStoreException(ShardStoreFailure.NotOwner, $"This instance does not own shard {shard}.");

    /// <summary>Lists the values in all shards that this instance owns, grouped by shard.</summary>
    public IReadOnlyList<StateKey> ListOwned()
    {
        RequestKey.Current?.HasListedOwned = true;
        return MayAnswer() ? [.. shards.All.SelectMany(shard => shard.List(null))] : [];
    }

    /// <summary>Stores a value. It expires after <paramref name="expiresIn"/>, or never if that is null.</summary>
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
        var (result, batch) = ShardOf(key).Run(transaction => Guarded(body, transaction));
        if (batch is null)
            return result;
        try
        {
            var refusal = await batch.Outcome.Task
                .WaitAsync(shards.Options.WriteTimeout, shards.Time, cancellationToken).ConfigureAwait(false);
            return refusal is null ? result : throw new ShardStoreException(refusal.Failure, refusal.Message);
        }
        catch (TimeoutException)
        {
            throw new ShardStoreException(
                ShardStoreFailure.OutcomeUnknown,
                $"The store has not confirmed the write of '{key}' in {shards.Options.WriteTimeout.TotalSeconds} s.");
        }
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
        shard.Watch(key, wake);
        try
        {
            while (shard.IsOpen && !cancellationToken.IsCancellationRequested)
            {
                yield return Read<T>(shard, key);
                await changed.Reader.ReadAsync(CancellationToken.None).ConfigureAwait(false);
            }
        }
        finally
        {
            shard.Unwatch(key, wake);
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
            return body(transaction);
        }
        finally
        {
            isInTransaction = false;
        }
    }

    private T? Read<T>(OpenShard shard, StateKey key) => ValueReader.Read<T>(key, shard.Read(key), shards.Options);

    // Two transactions that looked into each other's shards would wait for each other for ever.
    private bool MayAnswer() => isInTransaction
        ? throw new InvalidOperationException("Inside an update or transaction use the transaction, not the store.")
        : hasSession();

    private OpenShard ShardOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        key = RequestKey.Resolve(key);
        var shard = (MayAnswer() ? shards.Find(KeyHash.Of(key)) : null) ?? throw NotOwner(key);
        shards.ForeignKeys.Check(key, shard.Shard);
        return shard;
    }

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
