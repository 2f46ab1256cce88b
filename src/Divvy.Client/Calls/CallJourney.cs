using Divvy.Client.Calls.Lines;
using Divvy.Client.Calls.Wire;
using Divvy.Client.Overload;
using Divvy.Client.Routing;
using Divvy.Core.Identity;
using Divvy.Core.Routing;

namespace Divvy.Client.Calls;

/// <summary>A call that did not succeed at once, over all its attempts.</summary>
internal sealed class CallJourney(
    ShardRouter router,
    ShardCallOptions options,
    string name,
    bool isRepeatable,
    ShardId? shard,
    string? key,
    long dueMs)
{
    private int attempts;
    private bool mayHaveRun;
    private string lastReason = "no attempt was made";
    private Exception? lastFailure;

    /// <summary>The errors that the request type declares. No other type is ever made of a response.</summary>
    public required ShardCallErrorAttribute[] Errors { get; init; }

    public bool HasFailed => attempts > 0;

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
        lastReason = seen.Count == 0 ? "no server has sent the routing table yet" : "it has no owner";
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
        attempts++;
        // That the time ran out while connecting says less than why the attempts before failed.
        if (attempts == 1 || (status, failure) is not (CallStatus.NotSent, TimeoutException))
        {
            lastReason = $"{entry.Address}: {refusal?.Detail ?? failure?.Message ?? status.ToString()}";
            lastFailure = failure;
        }
        if (status == CallStatus.HandlerFailed && refusal is not null)
            throw HandlerFailure(refusal);
        if (Final(status) is { } final)
            throw Failure(final, lastReason);
        // The owner's handler may end with its token before the deadline is noticed here.
        if (status is CallStatus.Expired or CallStatus.Cancelled)
        {
            mayHaveRun = true;
            lastReason = $"{entry.Address} has not responded";
            throw Late();
        }
        if (status is CallStatus.Broken or CallStatus.Lost or CallStatus.Interrupted or CallStatus.Abandoned)
        {
            mayHaveRun = true;
            if (!isRepeatable)
                throw Failure(ShardCallFailure.Interrupted, lastReason);
        }
        if (refusal is { Address: { } address } && refusal.Revision > entry.Revision.Value)
        {
            router.Learn(entry with
            {
                Revision = new Revision(refusal.Revision),
                Generation = new Generation(refusal.Generation),
                Owner = refusal.Owner is { } owner ? new SessionRef(new InstanceId(owner), SessionId.None) : null,
                Address = address,
            });
        }
        ClientMetrics.Retries.Add(
            1, new("namespace", router.Namespace),
            new("reason", status switch
            {
                CallStatus.Misdirected => "misdirected",
                CallStatus.NotSent or CallStatus.Broken => "connection",
                CallStatus.Abandoned => "abandoned",
                _ => "unavailable",
            }));
        var pause = new RoutePause(router, options.RetryMin, options.RetryMax, router.Time, router.Dice);
        var lane = router.LanesTo(entry.Address!).Calls;
        await InTimeAsync(token => pause.WaitAsync(table, entry.Shard, lane, attempts, token), cancellationToken)
            .ConfigureAwait(false);
        // An attempt that is cut off may have run, and would hide why the others failed.
        if (Left < Ticker.Period)
            throw Late();
    }

    private async Task InTimeAsync(Func<CancellationToken, Task> wait, CancellationToken cancellationToken)
    {
        using var late = new CancellationTokenSource(Left, router.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            await wait(both.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw Late();
        }
    }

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
        $"no response within {options.Deadline.TotalSeconds:0.###} s and {attempts} attempts; {lastReason}");

    private ShardCallException HandlerFailure(CallRefusal refusal)
    {
        if (Array.Find(Errors, error => error.Name == refusal.ErrorName) is not { } declared)
            return Failure(ShardCallFailure.HandlerFailed, lastReason, refusal.StoreCode);
        try
        {
            return declared.Read(refusal.Error, options.Serializer, refusal.Detail);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            lastFailure = failure;
            return Failure(ShardCallFailure.HandlerFailed, $"{lastReason} (unreadable: {failure.Message})");
        }
    }

    private ShardCallException Failure(ShardCallFailure failure, string reason, byte storeCode = 0)
    {
        var about = shard is { } named ? $"shard {named}" : $"key '{key}'";
        var ran = failure is ShardCallFailure.HandlerFailed
            or ShardCallFailure.InvalidReply
            or ShardCallFailure.ReplyTooLarge;
        return new ShardCallException(
            failure, $"{name} for {about} of {router.Namespace}: {reason}", mayHaveRun || ran, lastFailure)
        {
            StoreCode = storeCode,
        };
    }
}
