using Divvy.Client.Overload;
using Divvy.Core.Identity;
using Divvy.Core.Routing;
using Divvy.Rpc.Client;

namespace Divvy.Client.Routing;

/// <summary>The wait between two attempts of one request.</summary>
internal readonly struct RetryDelay(ShardRouter router, TimeSpan least, TimeSpan most, TimeProvider time, Random dice)
{
    /// <summary>Counts a retry and waits for a new route to the shard. Without one, it waits for the backoff and until
    /// the lane's budget allows another attempt.</summary>
    public async Task WaitAsync(
        RetryState request, RoutingTable seen, ShardId shard, RequestLane lane, CancellationToken cancellationToken)
    {
        var (attempts, reason) = (request.Attempts, RetryPolicy.ReasonOf(request.LastOutcome));
        ClientMetrics.Retries.Measure(1, new("namespace", router.Namespace), new("reason", reason));
        var known = seen.Find(shard)?.Revision;
        var mustPause = RetryPolicy.DelaysNewRoute(attempts) && router.Find(shard)?.Revision != known;
        do
        {
            var length = RetryBackoff.Pause(attempts++, least, most, dice.NextDouble());
            var pause = Task.Delay(length, time, cancellationToken);
            if (mustPause)
                await pause.ConfigureAwait(false);
            do
            {
                seen = router.Table;
                if (seen.Find(shard)?.Revision != known)
                    return;
            }
            while (await Task.WhenAny(pause, router.ChangeAfter(seen)).ConfigureAwait(false) != pause);
            cancellationToken.ThrowIfCancellationRequested();
        }
        while (!lane.TrySpendRetry());
    }
}
