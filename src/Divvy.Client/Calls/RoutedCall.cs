using Divvy.Client.Calls.Connections;
using Divvy.Client.Calls.Wire;
using Divvy.Client.Overload;
using Divvy.Client.Routing;
using Divvy.Core.Identity;
using Divvy.Core.Routing;
using Divvy.Rpc.Client;

namespace Divvy.Client.Calls;

/// <summary>A call that did not succeed at once, over all its attempts.</summary>
internal sealed class RoutedCall(
    ShardRouter router,
    ShardCallOptions options,
    string name,
    bool isIdempotent,
    ShardId? shard,
    string? key,
    long dueMs) : RetryState
{
    private static readonly TimeSpan firstPostponement = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan longestPostponement = TimeSpan.FromMilliseconds(250);

    private int postponements;

    /// <summary>Why the last reply had no outcome; null: there was no such reply.</summary>
    private string? postponedFor;

    /// <summary>The errors that the request type declares. No other type is ever made of a response.</summary>
    public required ShardCallErrorAttribute[] Errors { get; init; }

    private TimeSpan Left => TimeSpan.FromMilliseconds(Math.Max(0, dueMs - router.Time.NowMs()));

    /// <exception cref="ShardCallException">There was none in time, or no key leads to a shard.</exception>
    public async Task WaitForOwnerAsync(RoutingTable seen, CancellationToken cancellationToken)
    {
        if (seen.IsListed && shard is null)
        {
            throw Failure(
                ShardCallFailure.NoSuchShard,
                "the namespace lists its shards by name, so keys do not map to shards: specify the shard");
        }
        LastReason = seen.Count == 0
            ? "no server has sent the routing table yet. On a node, none does until StartAsync of every hosted service"
                + " has returned"
            : "it has no owner";
        await InTimeAsync(token => router.WaitForChangeAsync(seen, token), cancellationToken).ConfigureAwait(false);
    }

    public ShardCallException Gone() =>
        Failure(ShardCallFailure.NoSuchShard, "the shard was split, merged or finished during the call");

    public ShardCallException Overloaded(string address, int underWay)
    {
        ClientMetrics.Refused(router.Namespace, "queue");
        return Failure(
            ShardCallFailure.Overloaded,
            $"it cannot complete within {options.Deadline.TotalSeconds:0.###} s; {address} is overloaded:"
                + $" {underWay} calls are in flight there");
    }

    /// <summary>Returns when another attempt should be made.</summary>
    /// <exception cref="ShardCallException">None should.</exception>
    public async Task GoOnAsync(
        CallStatus status,
        CallRefusal? refusal,
        Exception? failure,
        RoutingTable table,
        RouteEntry entry,
        CancellationToken cancellationToken)
    {
        Attempts++;
        // That the time ran out while connecting says less than why the attempts before failed.
        if (Attempts == 1 || (status, failure) is not (CallStatus.NotSent, TimeoutException))
        {
            LastReason = $"{entry.Address}: {refusal?.Detail ?? failure?.SafeMessage() ?? status.ToString()}";
            LastFailure = failure;
        }
        if (status == CallStatus.HandlerFailed && refusal is not null)
            throw HandlerFailure(refusal);
        if (Final(status) is { } final)
            throw Failure(final, LastReason);
        var outcome = OutcomeOf(status);
        Failed(outcome, outcome == AttemptOutcome.Unanswered ? $"{entry.Address} has not responded" : LastReason);
        if (!RetryPolicy.MayRetry(outcome, isIdempotent))
            throw outcome == AttemptOutcome.Unanswered ? Late() : Failure(ShardCallFailure.Interrupted, LastReason);
        if (refusal is var (_, revision, generation, owner, address))
            router.TryLearn(RetryPolicy.NewerRoute(entry, revision, generation, owner, address));
        var delay = new RetryDelay(router, options.RetryMin, options.RetryMax, router.Time, router.Random);
        var lane = options.LaneOf(router, entry.Address!);
        await InTimeAsync(token => delay.WaitAsync(this, table, entry.Shard, lane, token), cancellationToken)
            .ConfigureAwait(false);
        // An attempt that is cut off may have run, and would hide why the others failed.
        if (Left < Ticker.Period)
            throw Late();
    }

    /// <summary>Waits after a reply that has no outcome yet. False: the deadline has passed.</summary>
    public async Task<bool> TryPostponeAsync(string reason, CancellationToken cancellationToken)
    {
        postponedFor = reason;
        var delay = RetryBackoff.Pause(++postponements, firstPostponement, longestPostponement, 1);
        var hasTime = Left >= delay + Ticker.Period;
        await Task.Delay(hasTime ? delay : Left, router.Time, cancellationToken).ConfigureAwait(false);
        return hasTime;
    }

    private async Task InTimeAsync(Func<CancellationToken, Task> wait, CancellationToken cancellationToken)
    {
        using var late = new SafeTimeout(Left, router.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(
            late.Token, router.OwnersGone, cancellationToken);
        try
        {
            await wait(both.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw router.OwnersGone.IsCancellationRequested ? Stopping() : Late();
        }
    }

    private static AttemptOutcome OutcomeOf(CallStatus status) => status switch
    {
        CallStatus.NotSent => AttemptOutcome.NotSent,
        CallStatus.Misdirected => AttemptOutcome.Misdirected,
        CallStatus.Lost or CallStatus.Interrupted => AttemptOutcome.Interrupted,
        CallStatus.Broken => AttemptOutcome.Broken,
        CallStatus.Abandoned => AttemptOutcome.Abandoned,
        // The owner's handler may end with its token before the deadline is noticed here.
        CallStatus.Expired or CallStatus.Cancelled => AttemptOutcome.Unanswered,
        _ => AttemptOutcome.NotExecuted,
    };

    private static ShardCallFailure? Final(CallStatus status) => status switch
    {
        CallStatus.HandlerFailed => ShardCallFailure.HandlerFailed,
        CallStatus.UnknownMethod => ShardCallFailure.UnknownCall,
        CallStatus.Forbidden => ShardCallFailure.Forbidden,
        CallStatus.InvalidRequest => ShardCallFailure.InvalidRequest,
        CallStatus.InvalidReply => ShardCallFailure.InvalidReply,
        CallStatus.RequestTooLarge => ShardCallFailure.RequestTooLarge,
        CallStatus.ReplyTooLarge => ShardCallFailure.ReplyTooLarge,
        _ => null,
    };

    private ShardCallException Late() => Failure(
        ShardCallFailure.DeadlineExceeded,
        $"no response within {options.Deadline.TotalSeconds:0.###} s and {Attempts} attempts; {LastReason}"
            + router.ExplainNoOwner?.Invoke() + (postponedFor is null ? "" : $". Before that: {postponedFor}"));

    private ShardCallException Stopping() => Failure(
        ShardCallFailure.DeadlineExceeded,
        $"this instance is stopping, and no other one takes its shards; {LastReason}");

    private ShardCallException HandlerFailure(CallRefusal refusal)
    {
        if (Array.Find(Errors, error => error.Name == refusal.ErrorName) is not { } declared)
            return Failure(ShardCallFailure.HandlerFailed, LastReason, refusal.StoreCode);
        try
        {
            return declared.Read(refusal.Error, options.Serializer, refusal.Detail);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            LastFailure = failure;
            return Failure(ShardCallFailure.HandlerFailed, $"{LastReason} (unreadable: {failure.SafeMessage()})");
        }
    }

    private ShardCallException Failure(ShardCallFailure failure, string reason, byte storeCode = 0)
    {
        var about = shard is { } named ? $"shard {named}" : LogText.Escape($"key '{key}'");
        var ran = failure is ShardCallFailure.HandlerFailed
            or ShardCallFailure.InvalidReply
            or ShardCallFailure.ReplyTooLarge;
        return new ShardCallException(
            failure, $"{name} for {about} of {router.Namespace}: {reason}", MayHaveRun || ran, LastFailure)
        {
            StoreCode = storeCode,
        };
    }
}
