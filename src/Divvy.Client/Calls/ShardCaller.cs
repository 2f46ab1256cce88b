using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using Divvy.Client.Calls.Connections;
using Divvy.Client.Calls.Server;
using Divvy.Client.Calls.Wire;
using Divvy.Client.Framing;
using Divvy.Client.Http;
using Divvy.Client.Metering;
using Divvy.Client.Overload;
using Divvy.Client.Peers;
using Divvy.Client.Routing;
using Divvy.Core.Identity;
using Divvy.Core.Routing;

namespace Divvy.Client.Calls;

/// <summary>Calls typed handlers on the owners of keys. It uses one connection per instance, or calls directly if this
/// process is the owner. Thread-safe.</summary>
/// <remarks>Calls follow the same rules as HTTP requests (docs/design/handoff.md, R13 to R19): an instance admits a
/// call, queues it, forwards it once, or returns the shard's location. A call that was not executed is retried until
/// its deadline. A call that may have been executed is retried only if it is idempotent
/// (<see cref="ShardCallAttribute"/>).</remarks>
public sealed class ShardCaller : IDisposable
{
    private readonly ShardRouter router;
    private readonly ShardCallOptions options;
    private readonly CallEndpoint? door;
    private readonly CallConnectionPool lines;
    private readonly long deadlineMs;

    /// <param name="router">The router that locates shards. You must start and dispose it.</param>
    /// <param name="options">The options, which are read once, or null for the defaults.</param>
    /// <exception cref="ArgumentException">Options are invalid. The message lists them.</exception>
    public ShardCaller(ShardRouter router, ShardCallOptions? options = null)
        : this(router, options ?? new ShardCallOptions(), null)
    {
    }

    /// <param name="router">Knows where shards are.</param>
    /// <param name="options">Read once.</param>
    /// <param name="here">The door of this process's own instance, if it has one.</param>
    internal ShardCaller(ShardRouter router, ShardCallOptions options, CallEndpoint? here)
    {
        ArgumentNullException.ThrowIfNull(router);
        OptionErrors.ThrowIfAny(options.Errors());
        (this.router, this.options, door) = (router, options, here);
        lines = new CallConnectionPool(router.Namespace, options.ForConnections(), router.Time, router.Proxies)
        {
            Cluster = () => router.Cluster,
            Credential = FindCredential,
        };
        deadlineMs = (long)options.Deadline.TotalMilliseconds;
    }

    /// <summary>The container's door, resolved at the first call: its handlers may depend on this caller.</summary>
    internal Lazy<CallEndpoint?>? LateDoor { get; init; }

    internal ShardRouter Router => router;

    internal ShardCallOptions Options => options;

    /// <summary>Whether an instance uses its own credential if that of its router lacks the role <c>host</c>, which
    /// the messages of its entities need.</summary>
    private bool ActsAsHost { get; init; }

    /// <summary>Null: every reply is final.</summary>
    private IReplyPolicy? Replies { get; init; }

    /// <inheritdoc cref="ShardCallOptions.ForEntities"/>
    internal ShardCaller ForEntities(TimeSpan deadline, IReplyPolicy replies) =>
        new(router, options.ForEntities(deadline), door) { LateDoor = LateDoor, ActsAsHost = true, Replies = replies };

    private PeerCredential? FindCredential()
    {
        var ofRouter = router.Credential;
        if (!ActsAsHost || ofRouter is not { IsHost: false })
            return ofRouter;
        return (door ?? LateDoor?.Value)?.Host.Verifier.IssuedCredential ?? ofRouter;
    }

    /// <summary>Calls the handler for <typeparamref name="TRequest"/> on the owner of the key's shard.</summary>
    /// <exception cref="ShardCallException">The call failed. The exception reports why, and whether the handler may
    /// have run.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled, which also cancels the
    /// handler's.</exception>
    public ValueTask<TReply> CallAsync<TRequest, TReply>(
        string key, TRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        return CallAsync<TRequest, TReply>(null, key, request, isFanOut: false, cancellationToken);
    }

    /// <summary>Calls the handler on the owner of the specified shard.</summary>
    /// <inheritdoc cref="CallAsync{TRequest, TReply}(string, TRequest, CancellationToken)"/>
    public ValueTask<TReply> CallShardAsync<TRequest, TReply>(
        ShardId shard, TRequest request, CancellationToken cancellationToken = default) =>
        CallAsync<TRequest, TReply>(shard, null, request, isFanOut: false, cancellationToken);

    /// <summary>Calls the handler for <typeparamref name="TRequest"/> once in every shard. Each call has its own
    /// deadline. The results cover every key exactly once, even during splits and merges.</summary>
    /// <param name="request">The request to send to every shard. Do not modify it during the call.</param>
    /// <param name="maxConcurrency">The maximum number of calls in flight.</param>
    /// <param name="cancellationToken">Cancels the calls in flight and the rest.</param>
    /// <returns>Each shard's reply or failure, in the order of the shards' ranges.</returns>
    /// <exception cref="ShardCallException">The shards were not known within the deadline.</exception>
    public Task<IReadOnlyList<ShardResult<TReply>>> CallAllAsync<TRequest, TReply>(
        TRequest request, int maxConcurrency = 16, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxConcurrency);
        return new FanOut<TReply>(router, CallOneAsync, options.Deadline, maxConcurrency)
        {
            Name = CallContract<TRequest>.Name,
            IsIdempotent = CallContract<TRequest>.IsIdempotent,
        }.RunAsync(cancellationToken);

        ValueTask<TReply> CallOneAsync(ShardId shard)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return CallAsync<TRequest, TReply>(shard, null, request, isFanOut: true, cancellationToken);
        }
    }

    /// <summary>Closes the connections.</summary>
    public void Dispose() => lines.Dispose();

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<TReply> CallAsync<TRequest, TReply>(
        ShardId? shard, string? key, TRequest request, bool isFanOut, CancellationToken cancellationToken)
    {
        var dueMs = router.Time.NowMs() + deadlineMs;
        var startedAt = CallTelemetry.CallerDuration.Enabled ? Stopwatch.GetTimestamp() : 0;
        var activity = CallTelemetry.StartCaller(CallContract<TRequest>.Name, key);
        RoutedCall? routed = null;
        var outcome = "failed";
        try
        {
            while (true)
            {
                var table = router.Table;
                var entry = shard is { } named ? ShardScope.Find(table, router.Namespace, named) : table.Find(key);
                if (entry?.Address is not { } address)
                {
                    routed ??= Begin<TRequest>(shard, key, dueMs);
                    if (isFanOut && entry is null)
                        throw routed.Gone();
                    await routed.WaitForOwnerAsync(table, cancellationToken).ConfigureAwait(false);
                    continue;
                }
                var lane = options.LaneOf(router, address);
                var turn = await EnterAsync(lane, dueMs, routed, cancellationToken).ConfigureAwait(false);
                if (turn.Verdict == LaneVerdict.Refused)
                    throw (routed ?? Begin<TRequest>(shard, key, dueMs)).Overloaded(address, turn.UnderWay);
                if (!router.IsStillTheWay(table, entry, lane, turn))
                    continue;
                var call = Rent<TReply>(dueMs, CallContract<TRequest>.IsIdempotent ? lane : null);
                var status = CallStatus.NotSent;
                try
                {
                    status = await AttemptAsync(call, entry, key, request, cancellationToken).ConfigureAwait(false);
                }
                finally
                {
                    lane.Leave(turn, isAnswered: status is CallStatus.Ok or CallStatus.HandlerFailed);
                }
                var (reply, refusal, failure) = TakeResult(call);
                if (status == CallStatus.Ok)
                {
                    if (Replies?.FindRetryReason(request!, reply!, ElapsedOf(dueMs)) is { } reason)
                    {
                        routed ??= Begin<TRequest>(shard, key, dueMs);
                        if (await routed.TryPostponeAsync(reason, cancellationToken).ConfigureAwait(false))
                            continue;
                    }
                    outcome = "ok";
                    return reply;
                }
                cancellationToken.ThrowIfCancellationRequested();
                routed ??= Begin<TRequest>(shard, key, dueMs);
                await routed.GoOnAsync(status, refusal, failure, table, entry, cancellationToken).ConfigureAwait(false);
                if (routed.MayHaveRun)
                    (request as IProtocolMessage)?.NoteRetry();
            }
        }
        catch (Exception failure) when (IsUnanswered(failure, ElapsedOf(dueMs)))
        {
            router.CountUnanswered(shard, key);
            throw;
        }
        finally
        {
            NoteEnd(activity, CallContract<TRequest>.Name, outcome, startedAt);
        }
    }

    private TimeSpan ElapsedOf(long dueMs) => TimeSpan.FromMilliseconds(router.Time.NowMs() - (dueMs - deadlineMs));

    private void NoteEnd(Activity? activity, string name, string outcome, long startedAt) =>
        CallTelemetry.Ended(activity, CallTelemetry.CallerDuration, router.Namespace, name, outcome, startedAt);

    private ValueTask<LaneTurn> EnterAsync(
        RequestLane lane, long dueMs, RoutedCall? routed, CancellationToken cancellationToken) => lane.EnterAsync(
            new LaneRequest(
                options.MaxCallsUnderWay, deadlineMs, dueMs - router.Time.NowMs(),
                options.AdaptsLimit && !ShardScope.IsInHandler, routed is { Attempts: > 0 }),
            cancellationToken);

    private ValueTask<CallStatus> AttemptAsync<TRequest, TReply>(
        TypedCall<TReply> call, RouteEntry entry, string? key, TRequest request, CancellationToken cancellationToken)
    {
        // The connection deals with a missing handler, one of other types, and a key that may be too long.
        if ((door ?? LateDoor?.Value) is { } here && entry.Owner?.Instance == here.Host.InstanceId
            && here.Find(CallContract<TRequest>.Name) is CallMethod<TRequest, TReply> method
            && !(key?.Length > CallHead.MaxKeyBytes / 3))
            return LocalCall.RunAsync(here, method, entry, key, request, call, LeftOf(call), cancellationToken);
        return lines.Find(entry.Address!) is { } line && (CallContract<TRequest>.IsIdempotent || !line.IsDoubtful)
            ? SendAsync(line, call, entry, key, request, cancellationToken)
            : ConnectAndSendAsync(call, entry, key, request, cancellationToken);
    }

    private async ValueTask<CallStatus> ConnectAndSendAsync<TRequest, TReply>(
        TypedCall<TReply> call, RouteEntry entry, string? key, TRequest request, CancellationToken cancellationToken)
    {
        CallConnection line;
        try
        {
            line = await lines.ConnectAsync(entry.Address!, cancellationToken)
                .WaitAsync(LeftOf(call), router.Time, options.LaneOf(router, entry.Address!).Abandoned)
                .ConfigureAwait(false);
        }
        catch (Exception failure)
            when (failure is HttpRequestException or TimeoutException or OperationCanceledException)
        {
            call.Failure = failure;
            return CallStatus.NotSent;
        }
        return await SendAsync(line, call, entry, key, request, cancellationToken).ConfigureAwait(false);
    }

    private TimeSpan LeftOf(PendingCall call) =>
        TimeSpan.FromMilliseconds(Math.Max(1, call.DueMs - router.Time.NowMs()));

    private TypedCall<TReply> Rent<TReply>(long dueMs, RequestLane? idempotentIn)
    {
        var call = TypedCall<TReply>.Rent(options.Serializer);
        call.DueMs = dueMs;
        if (idempotentIn is not null)
        {
            call.Abandoned = idempotentIn.Abandoned;
            call.AbandonAtMs = router.Time.NowMs() + (long)(options.AttemptShare * deadlineMs);
        }
        return call;
    }

    /// <summary>Reads what an attempt has left in a call, and returns that to its pool.</summary>
    private static (TReply Reply, CallRefusal? Refusal, Exception? Failure) TakeResult<TReply>(TypedCall<TReply> call)
    {
        var result = (call.Reply!, call.Refusal, call.Failure);
        call.Cancellation.Dispose();
        call.Return();
        return result;
    }

    /// <summary>The owner counts the failures of handlers.</summary>
    private static bool IsUnanswered(Exception failure, TimeSpan waited) => failure switch
    {
        ShardCallException call => call.Failure
            is ShardCallFailure.DeadlineExceeded or ShardCallFailure.Interrupted or ShardCallFailure.Overloaded,
        _ => failure is OperationCanceledException && waited.TotalMilliseconds >= TrafficMeter.TimeoutMs,
    };

    private RoutedCall Begin<TRequest>(ShardId? shard, string? key, long dueMs) =>
        new(router, options, CallContract<TRequest>.Name, CallContract<TRequest>.IsIdempotent, shard, key, dueMs)
        {
            Errors = CallContract<TRequest>.Errors,
        };

    private ValueTask<CallStatus> SendAsync<TRequest, TReply>(
        CallConnection line,
        TypedCall<TReply> call,
        RouteEntry entry,
        string? key,
        TRequest request,
        CancellationToken cancellationToken)
    {
        using var scratch = Scratch.Rent();
        try
        {
            options.Serializer.Write(scratch, request);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            call.Failure = failure;
            return new(CallStatus.InvalidRequest);
        }
        if (scratch.Written.Length > line.MaxRequestBytes)
        {
            call.Failure = new ArgumentException(
                $"it has {scratch.Written.Length} bytes, and the instance accepts {line.MaxRequestBytes}");
            return new(CallStatus.RequestTooLarge);
        }
        Span<byte> shard = stackalloc byte[CallHead.MaxShardBytes];
        var keyBytes = key is null ? 0 : Encoding.UTF8.GetMaxByteCount(key.Length);
        var keyText = keyBytes <= 512 ? stackalloc byte[keyBytes] : new byte[keyBytes];
        var keyLength = Encoding.UTF8.GetBytes(key, keyText);
        if (keyLength > CallHead.MaxKeyBytes)
        {
            call.Failure = new ArgumentException(
                $"its key has {keyLength} bytes, and the limit is {CallHead.MaxKeyBytes}");
            return new(CallStatus.InvalidRequest);
        }
        Span<byte> trace = stackalloc byte[TraceContext.Bytes];
        if (Activity.Current is { IdFormat: ActivityIdFormat.W3C } current)
            TraceContext.Write(trace, current);
        else
            trace = default;
        var head = new CallHead
        {
            HasKey = key is not null,
            LeftMs = (uint)Math.Clamp(call.DueMs - router.Time.NowMs(), 0, uint.MaxValue),
            Generation = entry.Generation.Value,
            Revision = entry.Revision.Value,
            Shard = shard[..Encoding.UTF8.GetBytes(entry.Shard.Value, shard)],
            Method = CallContract<TRequest>.NameBytes,
            Key = keyText[..keyLength],
            Trace = trace,
            Within = ShardScope.Current is { } within ? Encoding.UTF8.GetBytes(within) : default,
        };
        call.Request = request as ICheckpointHolder;
        return line.SendAsync(call, head, scratch.Written, cancellationToken);
    }
}
