using Divvy.Client.Metering;
using Divvy.Client.Overload;
using Divvy.Client.Routing;
using Divvy.Core.Routing;

namespace Divvy.Client.Http;

/// <summary>Sends each request to the owner of its shard, and retries if the shard has moved. Thread-safe.</summary>
/// <remarks>A request specifies its shard or its key (<see cref="ShardRequestExtensions.SetShardKey"/> or the
/// <see cref="ShardHeaders.Key"/> header). The scheme and host of its URI are replaced with the owner's. The request
/// includes the router's revision: an instance that is behind waits to catch up, and one that knows of a move returns
/// 421. Where it is safe, a request is retried until its deadline after a 421, a 503 from a shard host, or a connection
/// failure. Requests wait while the shard has no owner or the instance is at its concurrency limit.</remarks>
public sealed class ShardRoutingHandler : DelegatingHandler
{
    private readonly ShardRouter router;
    private readonly ShardRoutingOptions options;
    private readonly TimeProvider time;
    private readonly Random dice;

    /// <param name="router">The router that locates shards. The handler does not dispose it.</param>
    /// <param name="options">The options, which are read for every request, or null for the defaults.</param>
    /// <param name="time">The clock for deadlines and delays, or null for the system clock.</param>
    /// <param name="dice">The random source for retry jitter, or null for the system's.</param>
    /// <exception cref="ArgumentException">Options are invalid. The message lists them.</exception>
    public ShardRoutingHandler(
        ShardRouter router, ShardRoutingOptions? options = null, TimeProvider? time = null, Random? dice = null)
    {
        ArgumentNullException.ThrowIfNull(router);
        this.router = router;
        this.options = options ?? new ShardRoutingOptions();
        this.time = time ?? TimeProvider.System;
        this.dice = dice ?? Random.Shared;
        OptionErrors.ThrowIfAny(ShardRoutingOptionsValidator.Errors(this.options));
    }

    internal bool CanMultiplex { get; init; }

    /// <summary>False for a gateway, which counts its own responses.</summary>
    internal bool CountsFailures { get; init; } = true;

    /// <summary>False for a gateway, whose inner handler limits how long an owner can be silent.</summary>
    internal bool DeadlineEndsAttempts { get; init; } = true;

    /// <summary>Tells a gateway the route of each attempt.</summary>
    internal Action<HttpRequestMessage, UsedRoute>? Attempting { get; init; }

    /// <exception cref="ShardDeadlineException">No attempt succeeded before the deadline. The message names the shard,
    /// and the inner exception is from the last attempt.</exception>
    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(request);
        if (RoutedRequest.Begin(router, request) is { } routed)
            return SendAsync(routed, request.ShardDeadline() ?? options.Deadline, cancellationToken);
        return request.RequestUri?.Host != options.Host
            ? base.SendAsync(request, cancellationToken)
            : Task.FromException<HttpResponseMessage>(new InvalidOperationException(
                $"{request.RequestUri} names no shard: call request.SetShardKey(key)"
                    + $" or set the header {ShardHeaders.Key}"));
    }

    /// <exception cref="NotSupportedException">The request would have to be routed.</exception>
    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(request);
        return request.RequestUri?.Host == options.Host || RoutedRequest.Begin(router, request) is not null
            ? throw new NotSupportedException("A request to a shard waits for its owner, so use SendAsync.")
            : base.Send(request, cancellationToken);
    }

    private async Task<HttpResponseMessage> SendAsync(
        RoutedRequest routed, TimeSpan deadline, CancellationToken cancellationToken)
    {
        if (options.Multiplex && !CanMultiplex)
            throw new InvalidOperationException("ShardRoutingOptions.Multiplex requires AddShardRouting.");
        if (options.Multiplex)
            routed.Request.Multiplex();
        if (routed.Request.Content is { } content)
            routed.IsResendable = await TryBufferAsync(content, cancellationToken).ConfigureAwait(false);
        HttpAttempt.PreventSilentRetry(routed.Request);
        var deadlineMs = (long)deadline.TotalMilliseconds;
        var dueMs = time.NowMs() + deadlineMs;
        using var late = new SafeTimeout(deadline, time);
        using var given = cancellationToken.UnsafeRegister(Cancel, late);
        var endsAttempt = DeadlineEndsAttempts ? late.Token : cancellationToken;
        var isAnswered = false;
        try
        {
            while (true)
            {
                var table = router.Table;
                if (routed.Find(table) is not { Address: { } address } entry)
                {
                    routed.LastReason = "it has no owner";
                    await router.WaitForChangeAsync(table, late.Token).ConfigureAwait(false);
                    continue;
                }
                var instance = router.LanesTo(address);
                var asked = new LaneRequest(
                    options.MaxRequestsPerInstance, deadlineMs, dueMs - time.NowMs(),
                    options.AdaptsLimit && !ShardScope.IsInHandler, routed.Attempts > 0);
                var turn = await instance.Requests.EnterAsync(asked, cancellationToken).ConfigureAwait(false);
                if (turn.Verdict == LaneVerdict.Refused)
                    throw Overloaded(routed, turn, address, deadline);
                if (!router.IsStillTheWay(table, entry, instance.Requests, turn))
                    continue;
                if (await AttemptAsync(routed, entry, instance, turn, endsAttempt).ConfigureAwait(false) is { } answer)
                {
                    isAnswered = HttpAttempt.OutcomeOf(answer) == AttemptOutcome.Completed;
                    return answer;
                }
                await new RetryDelay(router, options.RetryMin, options.RetryMax, time, dice)
                    .WaitAsync(routed, table, entry.Shard, instance.Requests, late.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
            when (late.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw routed.Late("got no response", deadline);
        }
        finally
        {
            if (!isAnswered && CountsFailures && (!cancellationToken.IsCancellationRequested
                || time.NowMs() - (dueMs - deadlineMs) >= TrafficMeter.TimeoutMs))
                routed.CountUnanswered();
        }
    }

    /// <summary>Null: another attempt should be made.</summary>
    private async Task<HttpResponseMessage?> AttemptAsync(
        RoutedRequest routed, RouteEntry entry, InstanceLanes instance, LaneTurn turn, CancellationToken late)
    {
        var request = routed.Request;
        var version = (request.Version, request.VersionPolicy);
        var isLast = routed.Attempts + 1 >= options.MaxAttempts;
        using var enough = isLast || !routed.MayRetry(AttemptOutcome.Abandoned) ? null
            : options.AttemptShare >= 1 ? new CancellationTokenSource()
            : new SafeTimeout(TimeSpan.FromMilliseconds(options.AttemptShare * turn.Request.DeadlineMs), time);
        using var whenLate = enough is null ? default : late.UnsafeRegister(Cancel, enough);
        using var whenLost = enough is null ? default : instance.Requests.Abandoned.UnsafeRegister(Cancel, enough);
        var isAnswered = false;
        try
        {
            routed.Direct(entry, instance);
            Attempting?.Invoke(request, new UsedRoute(router, entry));
            var response = await base.SendAsync(request, enough?.Token ?? late).ConfigureAwait(false);
            if (!isLast && HttpAttempt.OutcomeOf(response) is var outcome && routed.MayRetry(outcome))
            {
                using var rejection = response;
                routed.Failed(outcome, $"{entry.Address} returned {(int)rejection.StatusCode}");
                router.TryLearn(HttpAttempt.NewerRoute(rejection, entry));
                return null;
            }
            isAnswered = true;
            if (entry.Owner is { } owner && !options.Multiplex
                && response.Headers.NonValidated.Contains(ShardHeaders.Http2))
                instance.Http2Session = owner.Session;
            return response;
        }
        catch (HttpRequestException failure) when (!isLast && routed.MayRetry(HttpAttempt.OutcomeOf(request, failure)))
        {
            routed.Failed(HttpAttempt.OutcomeOf(request, failure), failure.SafeMessage());
            routed.LastFailure = failure;
            return null;
        }
        catch (OperationCanceledException)
            when (enough is { IsCancellationRequested: true } && !late.IsCancellationRequested)
        {
            routed.Failed(AttemptOutcome.Abandoned, routed.LastReason);
            return null;
        }
        finally
        {
            (request.Version, request.VersionPolicy) = version;
            instance.Requests.Leave(turn, isAnswered);
        }
    }

    private ShardDeadlineException Overloaded(RoutedRequest routed, LaneTurn turn, string address, TimeSpan deadline)
    {
        ClientMetrics.Refused(router.Namespace, "queue");
        routed.LastReason = $"{address} is overloaded: {turn.UnderWay} requests are in flight there";
        return routed.Late("cannot complete", deadline);
    }

    private static void Cancel(object? source) => ((CancellationTokenSource)source!).CancelSafely();

    /// <summary>Keeps the body for another attempt. False: it is too large, or its length is not known.</summary>
    private async Task<bool> TryBufferAsync(HttpContent content, CancellationToken cancellationToken)
    {
        // JsonContent has a length only once it is serialized. Asynchronous iterators remain streams.
        if (content is JsonContent { Value: not (IAsyncEnumerable<object> or IAsyncDisposable) })
            await content.LoadIntoBufferAsync(cancellationToken).ConfigureAwait(false);
        if (content.Headers.ContentLength is not { } length || length > options.MaxBufferedBytes)
            return false;
        await content.LoadIntoBufferAsync(options.MaxBufferedBytes, cancellationToken).ConfigureAwait(false);
        return true;
    }
}
