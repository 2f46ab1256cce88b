using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Divvy.Client.Calls;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>Sends requests to the owners of entities as typed calls, and retries them until their outcome is known.
/// Thread-safe.</summary>
internal sealed class EntityTransport(ShardCaller calls, EntityOptions options) : IDisposable
{
    /// <summary>Messages are deleted in one transaction.</summary>
    private const int MaxBatch = 64;

    private const int MaxBatchBytes = 512 * 1024;

    private static readonly TimeSpan firstPause = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan longestPause = TimeSpan.FromMilliseconds(250);

    private readonly ShardCaller caller = calls.ForEntities(options.CallTimeout);
    private readonly CallSlots slots = new(calls.Router.Dice.NextInt64());
    private readonly ConcurrentDictionary<(string, string, long, long), Lazy<Task<EntityReply>>> polls = [];
    private volatile bool isDisposed;

    public string Namespace => calls.Router.Namespace;

    public IShardCallSerializer Serializer => calls.Options.Serializer;

    public TimeProvider Time => calls.Router.Time;

    public Random Dice => calls.Router.Dice;

    public int MaxMessageBytes => calls.Options.MaxMessageBytes;

    /// <summary>As many of the first items as one request or reply carries, and at least one.</summary>
    public List<T> TakeBatch<T>(IEnumerable<T> items, Func<T, int> sizeOf)
    {
        var left = Math.Min(MaxBatchBytes, MaxMessageBytes / 2);
        return [.. items.Take(MaxBatch).TakeWhile((one, index) => (left -= sizeOf(one)) >= 0 || index == 0)];
    }

    /// <exception cref="EntityException">The call failed.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<EntityReply> CallAsync(
        string type, string key, Call call, bool isReadOnly, string? idempotencyKey, CancellationToken cancellation)
    {
        var turn = EntityTurn.Current is { IsRunning: true } or { HasTimedOut: true } ? EntityTurn.Current : null;
        turn?.Describe(call, Namespace, new() { Type = type, Key = key }, isReadOnly);
        if (!isReadOnly)
        {
            call.Once = idempotencyKey is not null
                ? new() { Name = ValueNames.Digest($"key/{idempotencyKey}") }
                : call.Once ?? IdempotentRequest.Identify(type, key);
        }

        // The call reveals what earlier turns have changed (E3).
        if (turn is not null)
            await turn.FlushAsync().ConfigureAwait(false);
        var request = new EntityRequest { Type = type, Call = call };
        var reply = isReadOnly ? await SendAsync(key, request, cancellation).ConfigureAwait(false) : null;
        if (reply is null or { Outcome: Outcome.NeedsSlot })
        {
            var slot = slots.Take(key, call);
            call.PatienceMs = (long)options.CallTimeout.TotalMilliseconds;
            try
            {
                reply = await SendAsync(key, request, cancellation).ConfigureAwait(false);
            }
            finally
            {
                slots.Return(slot);
            }
        }

        return reply.IsDone ? reply : throw new EntityException(
            $"{type}/{key}.{call.Invocation.Method}: {reply.Cause}",
            reply,
            mayHaveRun: call.Page != "" && (reply.MayHaveRun || (request.IsRetry && !reply.IsFault)));
    }

    /// <summary>A failure is a reply too. Only cancellation throws.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<EntityReply> SendAsync(string key, EntityRequest request, CancellationToken cancellation)
    {
        var start = Time.GetTimestamp();
        try
        {
            var reply = await caller.CallAsync<EntityRequest, EntityReply>(key, request, cancellation)
                .ConfigureAwait(false);
            return reply.Outcome == Outcome.Retry
                ? await RetryAsync(key, request, reply, start, cancellation).ConfigureAwait(false)
                : reply;
        }
        catch (ShardCallException failure)
        {
            return new(ReplyOf(failure)) { MayHaveRun = request.IsRetry || failure.MayHaveRun };
        }
    }

    /// <summary>Waits for events. The subscribers of an entity that have seen the same events share one call.</summary>
    public Task<EntityReply> PollAsync(string type, string key, long after, long stamp)
    {
        ObjectDisposedException.ThrowIf(isDisposed, this);
        // A subscriber that starts now must not get a sequence number from before.
        return after < 0 ? StartAsync() : polls.GetOrAdd((type, key, after, stamp), _ => new(StartAsync)).Value;

        Task<EntityReply> StartAsync()
        {
            // It is not part of the request that happens to start it.
            using (ExecutionContext.SuppressFlow())
                return Task.Run(RunAsync);
        }

        async Task<EntityReply> RunAsync()
        {
            try
            {
                var request = new EntityRequest { Type = type, EventsAfter = after, EventStamp = stamp };
                return await SendAsync(key, request, default).ConfigureAwait(false);
            }
            finally
            {
                polls.TryRemove((type, key, after, stamp), out _);
            }
        }
    }

    /// <summary>Asks the owner of a cursor's shard for a page of keys.</summary>
    public async Task<EntityReply> ListAsync(string type, string from, CancellationToken cancellation)
    {
        var (start, hash) = (Time.GetTimestamp(), ShardScans.HashOf(from));
        var reply = EntityReply.Failed(Outcome.Retry, "No server has sent the routing table.");
        for (var tries = 1; Time.GetElapsedTime(start) < options.CallTimeout; tries++)
        {
            try
            {
                if (calls.Router.Table.Find(hash)?.Shard is { } shard)
                {
                    reply = await caller.CallShardAsync<EntityRequest, EntityReply>(
                        shard, new() { Type = type, ListFrom = from }, cancellation).ConfigureAwait(false);
                }
            }
            catch (ShardCallException failure)
            {
                return ReplyOf(failure);
            }

            if (reply.Outcome != Outcome.Retry)
                return reply;
            await PauseAsync(tries, cancellation).ConfigureAwait(false);
        }

        return EntityReply.Failed(Outcome.Unavailable, reply.Error);
    }

    public Task PauseAsync(int failures, CancellationToken cancellation) =>
        Task.Delay(ExponentialBackoff.Delay(failures, firstPause, longestPause), Time, cancellation);

    public void Dispose()
    {
        isDisposed = true;
        caller.Dispose();
    }

    private static EntityReply ReplyOf(ShardCallException failure) => failure.Failure switch
    {
        ShardCallFailure.Overloaded => EntityReply.Failed(Outcome.Overloaded, failure.Message),
        ShardCallFailure.RequestTooLarge or ShardCallFailure.ReplyTooLarge =>
            EntityReply.Failed(Outcome.TooLarge, failure.Message),
        ShardCallFailure.UnknownCall => EntityReply.Failed(
            Outcome.UnknownMethod, $"The owner hosts no entities: call AddEntity. {failure.Message}"),
        _ => EntityReply.Failed(Outcome.Unavailable, failure.Message),
    };

    private async Task<EntityReply> RetryAsync(
        string key, EntityRequest request, EntityReply reply, long start, CancellationToken cancellation)
    {
        var left = options.CallTimeout - Time.GetElapsedTime(start);
        using var late = new CancellationTokenSource(left > TimeSpan.Zero ? left : TimeSpan.Zero, Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        request.IsRetry = true;
        try
        {
            for (var failures = 1; reply.Outcome == Outcome.Retry; failures++)
            {
                await PauseAsync(failures, both.Token).ConfigureAwait(false);
                reply = await caller.CallAsync<EntityRequest, EntityReply>(key, request, both.Token)
                    .ConfigureAwait(false);
            }

            return reply;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return EntityReply.Failed(
                Outcome.Unavailable, $"No result within {options.CallTimeout.TotalSeconds} s. {reply.Error}");
        }
    }
}
