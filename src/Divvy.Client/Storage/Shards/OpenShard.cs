using System.Runtime.CompilerServices;
using Divvy.Client.Hosting;
using Divvy.Client.Storage.Leases;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Storage;

/// <summary>The values of one shard, from its claim until it is closed. Runs reads and transactions under the shard's
/// lock. <see cref="Committer"/> stores what they change. Thread-safe.</summary>
internal sealed class OpenShard
{
    private const int MaxWarmKeys = 8192;

    private readonly Lock gate = new();
    private readonly ValueWatchers watchers = new();
    private readonly ShardValues values;
    private readonly IShardServices services;
    private readonly Committer committer;
    private readonly ExpirySweep? sweep;

    // Not disposed: it has no timer, and a write may still hold its token.
    private readonly CancellationTokenSource closed = new();

    private int operatorWrites;

    public OpenShard(ShardContext shard, ShardValues values, long claimed, Tenancy tenancy, IShardServices services)
    {
        Shard = shard;
        Claim = ShardClaim.Of(shard) with { Tenancy = tenancy };
        ClaimSequence = claimed;
        this.values = values;
        this.services = services;
        committer = new Committer(this, gate, values, watchers, claimed, services);
        Reader = new FencedReader(this, committer, services);
        if (values.Cache is not { } cache)
            return;
        Loader = new KeyLoader(gate, values, cache, this.ReadPartsAsync, services.Trim);
        sweep = new ExpirySweep(this, Loader, services.Time);
    }

    public ShardContext Shard { get; }

    public ShardClaim Claim { get; }

    /// <summary>Tells apart the times that this instance has loaded the shard in one generation.</summary>
    public long ClaimSequence { get; }

    /// <summary>The only era of its database or store in which it can write; 0: it is bound to none.</summary>
    public long Era => StoreEra != 0 ? StoreEra : Claim.Tenancy.Era;

    /// <summary>One of <see cref="StoreEras"/>; 0: its values are in a database.</summary>
    public long StoreEra { get; init; }

    /// <summary>The stamp of the last write that was acknowledged, or of the claim.</summary>
    public WriteStamp Acknowledged => new(Claim.Generation.Value, committer.Sequence);

    /// <summary>The size of the stored values that are in memory.</summary>
    public long Bytes => values.Bytes;

    /// <summary>Cancelled when the shard is closed.</summary>
    public CancellationToken Closed => closed.Token;

    public FencedReader Reader { get; }

    /// <summary>Loads keys on demand. Null if all values are resident.</summary>
    public KeyLoader? Loader { get; }

    /// <inheritdoc cref="Committer.Table"/>
    public ShardTable? Table => committer.Table;

    public IShardWorker? Worker { get; set; }

    /// <summary>The worker, if it follows the changes of all values.</summary>
    public IShardWorker? Follower => Worker is { FollowsChanges: true } worker ? worker : null;

    public IStateEngine Engine => services.Client.Engine;

    public TimeProvider Time => services.Time;

    public bool IsOpen => !closed.IsCancellationRequested && !Shard.OwnershipEnded.IsCancellationRequested;

    /// <summary>Whether an operator has paused the timers and messages of the namespace.</summary>
    public bool IsPaused => services.Pause is not null;

    public bool AreWritesPaused => services.Pause is { Writes: true };

    /// <summary>Changes after an operator has written a value, which no object in memory has seen.</summary>
    public int OperatorWrites => Volatile.Read(ref operatorWrites);

    /// <summary>Changes with every write, and with the owner.</summary>
    public string Version => $"{Claim.Generation}/{committer.Sequence}";

    /// <summary>Whether a call of <see cref="WriteLaterAsync"/> waits for a batch.</summary>
    public bool HasDeferredWrites => committer.HasDeferred;

    /// <inheritdoc cref="ShardValues.FillPercent"/>
    public int FillPercent => values.FillPercent;

    /// <inheritdoc cref="ShardValues.WorkVersion"/>
    public long WorkVersion => values.WorkVersion;

    /// <summary>Completes when the writes made so far have succeeded or failed.</summary>
    public Task Written
    {
        get
        {
            lock (gate)
                return values.Newest?.Outcome.Task ?? Task.CompletedTask;
        }
    }

    /// <summary>The time by which values expire. Reading it changes them if the clock was set back.</summary>
    public long NowMs
    {
        get
        {
            lock (gate)
                return values.Observe(services.Time.GetUtcNow().ToUnixTimeMilliseconds());
        }
    }

    public void NoteOperatorWrite() => Interlocked.Increment(ref operatorWrites);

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

    /// <summary>Looks at a key's values, or at a page, after loading them if need be.</summary>
    public async ValueTask<T> UseAsync<TState, T>(
        StateKey key, TState state, Func<OpenShard, TState, T> look, CancellationToken cancellationToken)
    {
        if (Loader is null)
            return look(this, state);
        var hold = Loader.Take([key]);
        try
        {
            await hold.Loaded.WaitAsync(cancellationToken).ConfigureAwait(false);
            return look(this, state);
        }
        finally
        {
            Loader.Release(hold);
        }
    }

    /// <exception cref="ShardStoreException">The shard has left.</exception>
    public ShardView View()
    {
        var held = gate.EnterScope();
        if (IsOpen)
            return new(held, values, NowMs);
        held.Dispose();
        throw Left(wasSent: false);
    }

    /// <summary>Runs a transaction, and waits until its changes and all that it has read are stored.</summary>
    public async Task<T> TransactAsync<T>(
        string key, Func<ShardTransaction, T> body, CancellationToken cancellationToken)
    {
        var run = Loader is null ? new(Run(null, body)) : RunLoadedAsync(key, body);
        var (result, batch) = run.IsCompleted
            ? await run.ConfigureAwait(false)
            : await run.AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
        if (batch is null)
            return result;
        await ConfirmAsync(batch, key, cancellationToken).ConfigureAwait(false);
        return result;
    }

    /// <summary>Runs a transaction on a key that is in memory, and returns the batch that it depends on.</summary>
    public WriteBatch? Write(string key, Action<ShardTransaction> body) => Run(key, transaction =>
    {
        body(transaction);
        return true;
    }).Batch;

    /// <summary>Runs a transaction that only cleans up with the shard's next batch, or within a second, and waits
    /// until it is stored. The key must stay in memory.</summary>
    public async Task WriteLaterAsync(string key, Action<ShardTransaction> body)
    {
        if (await committer.Defer(key, body).ConfigureAwait(false) is { } batch)
            await ConfirmAsync(batch, key, default).ConfigureAwait(false);
    }

    /// <summary>Ends the wait of <see cref="WriteLaterAsync"/>. Call it without the shard's lock.</summary>
    public void WriteDeferred() => committer.Flush();

    /// <summary>Waits until a batch is stored.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask ConfirmAsync(WriteBatch batch, string key, CancellationToken cancellationToken)
    {
        var timeout = services.Options.WriteTimeout;
        try
        {
            var rejection = await batch.Outcome.Task.WaitAsync(timeout, services.Time, cancellationToken)
                .ConfigureAwait(false);
            if (rejection is not null)
                throw new ShardStoreException(rejection.Failure, rejection.Message);
        }
        catch (TimeoutException)
        {
            var message = $"The store has not confirmed the write of '{key}' in {timeout.TotalSeconds} s.";
            throw new ShardStoreException(
                ShardStoreFailure.OutcomeUnknown, $"{message} {services.Client.Problem}".TrimEnd());
        }
    }

    /// <summary>Call it once a second.</summary>
    public void Tick()
    {
        committer.Tick();
        if (!IsOpen)
            return;
        sweep?.Tick();
        Worker?.Tick();
        Reader.Tick();
    }

    /// <exception cref="ShardStoreException">An operator has paused the writes of the namespace.</exception>
    public void RejectIfWritesArePaused()
    {
        if (services.Pause is { Writes: true } pause)
        {
            throw new ShardStoreException(
                ShardStoreFailure.Unavailable, $"An operator has paused the writes of namespace {Shard.Namespace}.")
            {
                AwaitsResume = pause.WritesAwaitResume,
            };
        }
    }

    /// <summary>Deletes the values that have expired.</summary>
    public void Expire()
    {
        bool isReady;
        lock (gate)
        {
            if (!IsOpen)
                return;
            committer.Expire();
            isReady = values.HasReady;
        }

        if (isReady)
            committer.Send();
    }

    /// <summary>Lists the keys that the next owner should load first. Null if there are none.</summary>
    public StoreNote? WriteNote()
    {
        var note = new StoreNote();
        note.Keys.AddRange(Loader?.Warmest(MaxWarmKeys) ?? []);
        committer.AddRecentWrites(note);
        return note.Keys.Count > 0 ? note : null;
    }

    /// <summary>Has <paramref name="wake"/> called, under the lock, when the value changes or the shard closes.
    /// </summary>
    public void Watch(StateKey key, Action wake)
    {
        lock (gate)
            watchers.Add(key, wake);
    }

    public void Unwatch(StateKey key, Action wake)
    {
        lock (gate)
            watchers.Remove(key, wake);
    }

    /// <summary>Fails the writes that are not stored, and wakes every watcher.</summary>
    /// <param name="verdict">How the batch in flight has failed, if that is known.</param>
    public void Close(ShardStoreException? verdict = null)
    {
        closed.CancelSafely();
        lock (gate)
        {
            foreach (var batch in values.Abandon())
                batch.Complete(batch.IsSent ? verdict ?? Left(wasSent: true) : Left(wasSent: false));
            Loader?.Close(Left(wasSent: false));
            watchers.WakeAll();
        }

        committer.Flush();
        Worker?.Close();
    }

    /// <summary>Creates the exception for an operation on a shard that has left.</summary>
    public ShardStoreException Left(bool wasSent) => wasSent
        ? new(ShardStoreFailure.OutcomeUnknown, $"{Shard} left this instance while a write was in flight.")
        : new(ShardStoreFailure.NotOwner, $"{Shard} has left this instance.");

    private ValueTask<(T Result, WriteBatch? Batch)> RunLoadedAsync<T>(string key, Func<ShardTransaction, T> body) =>
        Loader!.RunAsync(key, () => Run(key, body));

    /// <summary>Runs a transaction. Its result counts once the returned batch is stored. That also holds for one that
    /// only reads, because it can see writes that are in flight.</summary>
    private (T Result, WriteBatch? Batch) Run<T>(string? onlyKey, Func<ShardTransaction, T> body)
    {
        (T, WriteBatch?) outcome;
        bool isReady;
        lock (gate)
        {
            if (!IsOpen)
                throw Left(wasSent: false);
            committer.RejectIfStalled();
            var transaction = new ShardTransaction(Shard, onlyKey, values, services.Options, NowMs);
            try
            {
                var result = body(transaction);
                if (result is Task)
                    throw new InvalidOperationException("The function of a transaction must not be async.");
                if (transaction is { Changes.Count: > 0, IsOfOperator: false })
                    RejectIfWritesArePaused();
                if (transaction.Changes.Count > 0)
                    Follower?.Complete(transaction);
                var awaited = transaction.Changes.Count > 0
                    ? values.Add(transaction.Changes, transaction.ReadKeys)
                    : values.Newest;
                outcome = (result, awaited);
                isReady = values.HasReady;
            }
            finally
            {
                transaction.IsOver = true;
            }
        }

        if (isReady)
            committer.Send();
        return outcome;
    }
}
