using System.Runtime.CompilerServices;
using Divvy.Client.Hosting;
using Divvy.Client.Storage.Leases;
using Divvy.Rpc;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Storage;

/// <summary>Calls an engine, retries its claims and reads, and reports its failures. Thread-safe.</summary>
/// <remarks>A database can fail while the servers work, and then fails for every instance alike. So a shard that is
/// being activated waits for it and reports why, instead of failing and being moved to the next instance.</remarks>
internal sealed partial class EngineClient(IStateEngine engine, TimeSpan timeout, TimeProvider time, ILogger logger)
{
    private const int QuickRetries = 20;

    private static readonly TimeSpan quickPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan slowPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan reportEvery = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan logEvery = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan problemLasts = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private long sequence;
    private long? loggedAt;
    private volatile Tuple<string, long>? problem;

    public IStateEngine Engine => engine;

    public bool IsDatabase { get; } = engine is not ServerEngine;

    /// <summary>How many servers can take a batch.</summary>
    public int ServerCount => (engine as ServerEngine)?.ServerCount ?? 1;

    public CommitMeter Commits { get; } = new();

    /// <summary>Null: the engine has no leases, or the instance has not started.</summary>
    public DatabaseGuard? Guard { get; set; }

    /// <summary>Null: no test explores the application.</summary>
    public ICommitInterceptor? Interceptor { get; set; }

    /// <summary>Why the last attempt failed; null: it succeeded, or is too old to say anything.</summary>
    public string? Problem =>
        Guard?.Health.Problem
        ?? (problem is var (message, at) && time.GetElapsedTime(at) < problemLasts ? message : null);

    /// <summary>How long a call is retried before its callers hear that the engine is unavailable. It leaves time for
    /// the last attempt.</summary>
    public TimeSpan RetryWindow => timeout / 2;

    /// <summary>The namespace's value table, if the engine keeps it in this process.</summary>
    public ILocalTable? FindTable(string space) => (engine as ServerEngine)?.FindTable(space);

    /// <summary>Fences off former owners, and earlier writes of this instance: a shard can come back in the same
    /// generation while a write of its last stay is still in flight.</summary>
    public Task<(WriteStamp Own, WriteStamp Previous)> ClaimAsync(
        ShardContext shard, CancellationToken cancellationToken) => AwaitAsync(shard, async () =>
    {
        var claim = Guard?.Admit(ShardClaim.Of(shard)) ?? ShardClaim.Of(shard);
        var own = new WriteStamp(shard.Generation.Value, NextSequence());
        // After the number was drawn: a stay that has ended sends nothing above the claim of the next.
        cancellationToken.ThrowIfCancellationRequested();
        return (own, await engine.ClaimAsync(claim, own.Sequence, cancellationToken).ConfigureAwait(false));
    }, cancellationToken);

    /// <summary>Retries a step of a shard's activation until it succeeds, or the instance gives up its shards.
    /// </summary>
    public async Task<T> AwaitAsync<T>(
        ShardContext shard, Func<ValueTask<T>> attempt, CancellationToken cancellationToken)
    {
        string? status = null;
        using var report = IsDatabase
            ? time.CreateTimer(_ => shard.ReportProgress(status), null, reportEvery, reportEvery)
            : null;
        for (var tries = 1; ; tries++)
        {
            try
            {
                return Succeeded(await attempt().ConfigureAwait(false));
            }
            catch (ShardStoreException failure) when (IsDatabase || IsTransient(failure))
            {
                status = Failed(failure);
                if (failure.Failure == ShardStoreFailure.NotOwner)
                    Guard?.Health.NoteRejectedClaim(failure.Message);
                if (Guard?.Health.GivesUp == true)
                    throw;
            }
            catch (Exception thrown) when (IsUndeclared(thrown, cancellationToken))
            {
                status = Failed(Declare(thrown));
            }

            await PauseAsync(tries, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Retries a read for which a request waits.</summary>
    /// <exception cref="ShardStoreException">It was rejected, or has not succeeded in time.</exception>
    public async ValueTask<StatePage> ReadAsync(
        Func<CancellationToken, ValueTask<StatePage>> attempt, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        for (var tries = 1; ; tries++)
        {
            try
            {
                var read = attempt(cancellationToken).AsTask();
                return Succeeded(await read.WaitAsync(RetryWindow, time, cancellationToken).ConfigureAwait(false));
            }
            catch (TimeoutException)
            {
                throw new ShardStoreException(
                    ShardStoreFailure.Unavailable,
                    Problem ?? $"The store has not responded to a read in {RetryWindow.TotalSeconds} s.");
            }
            catch (ShardStoreException failure)
            {
                Failed(failure);
                if (!IsTransient(failure) || time.GetElapsedTime(start) >= RetryWindow)
                    throw;
            }
            catch (Exception thrown) when (IsUndeclared(thrown, cancellationToken))
            {
                var failure = Declare(thrown);
                Failed(failure);
                throw failure;
            }

            await PauseAsync(tries, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>A number for a claim or batch, which is above all earlier ones of this instance.</summary>
    public long NextSequence() => Interlocked.Increment(ref sequence);

    /// <summary>Makes one attempt to store a batch. Returns its failure, or else null.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<ShardStoreException?> TryCommitAsync(
        ShardClaim claim, WriteBatch batch, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        try
        {
            var sending = Interceptor is null
                ? SendAsync(claim, batch, cancellationToken)
                : InterceptAsync(claim, batch, cancellationToken);
            var isStored = await sending.ConfigureAwait(false);
            Commits.Record(claim.Namespace, batch, time.GetElapsedTime(start), null);
            if (!Succeeded(isStored))
                return Fenced(claim);
            Guard?.NoteWrite();
            return null;
        }
        catch (ShardStoreException failure)
        {
            Failed(failure);
            Commits.Record(claim.Namespace, batch, time.GetElapsedTime(start), failure.Failure);
            return failure;
        }
    }

    /// <summary>Waits before the attempt that follows so many failed ones.</summary>
    public Task PauseAsync(int tries, CancellationToken cancellationToken) => Task.Delay(
        tries == 1 ? TimeSpan.Zero : tries <= QuickRetries || !IsDatabase ? quickPause : slowPause,
        time,
        cancellationToken);

    private ValueTask<bool> InterceptAsync(ShardClaim claim, WriteBatch batch, CancellationToken closed) =>
        new(Interceptor!.CommitAsync(claim, batch, () => SendAsync(claim, batch, closed), closed));

    private ValueTask<bool> SendAsync(ShardClaim claim, WriteBatch batch, CancellationToken cancellationToken)
    {
        if (engine is ServerEngine servers)
            return servers.CommitAsync(claim, batch, cancellationToken);
        var entries = EntryCodec.ToEntries(batch.Changes);
        return engine.CommitAsync(claim, new(batch.Previous, batch.Sequence, entries), cancellationToken);
    }

    private ShardStoreException Fenced(ShardClaim claim) => new(
        ShardStoreFailure.NotOwner,
        $"The store rejects writes of {claim}: the shard has a later owner"
            + (IsDatabase ? ", or the database has restarted or lost its last writes." : "."));

    private static bool IsTransient(ShardStoreException failure) =>
        failure.Failure is ShardStoreFailure.Unavailable or ShardStoreFailure.OutcomeUnknown;

    private static ShardStoreException Declare(Exception thrown) =>
        new(ShardStoreFailure.Unavailable, $"The storage engine has thrown {thrown.GetType()}.", thrown);

    /// <summary>The application's own engine can throw anything, but the store's loops expect only its failures.
    /// </summary>
    private bool IsUndeclared(Exception thrown, CancellationToken cancellationToken) =>
        engine is not (ServerEngine or ILeasedEngine)
        && thrown is not ShardStoreException
        && !cancellationToken.IsCancellationRequested;

    private T Succeeded<T>(T result)
    {
        if (problem is not null)
            problem = null;
        return result;
    }

    private string Failed(ShardStoreException failure)
    {
        problem = new(failure.Message, time.GetTimestamp());
        // The session reports servers that are unavailable.
        if (IsDatabase && !IsOfGuard(failure) && IsDueForLog())
            LogFailure(logger, failure.Message, failure.InnerException?.SafeMessage() ?? "");
        return failure.Message;
    }

    /// <summary>The guard logs why it rejects the database.</summary>
    private bool IsOfGuard(ShardStoreException failure) => failure.InnerException is null
        && failure.Failure == ShardStoreFailure.Unavailable && Guard is { } guard
        && (guard.Health.Problem is null || guard.Health.Rejection is not null);

    private bool IsDueForLog()
    {
        lock (gate)
        {
            if (loggedAt is { } last && time.GetElapsedTime(last) < logEvery)
                return false;
            loggedAt = time.GetTimestamp();
            return true;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The ShardStore cannot use its database. {Problem} {Detail}")]
    private static partial void LogFailure(ILogger logger, string problem, string detail);
}
