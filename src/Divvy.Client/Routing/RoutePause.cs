using Divvy.Client.Overload;
using Divvy.Core.Identity;
using Divvy.Core.Routing;
using Divvy.Rpc.Client;

namespace Divvy.Client.Routing;

/// <summary>The wait between two attempts of one request.</summary>
internal readonly struct RoutePause(ShardRouter router, TimeSpan least, TimeSpan most, TimeProvider time, Random dice)
{
    private const int AttemptsWithoutPause = 4;

    /// <summary>Waits for news of the shard; without any, for a pause and until the lane's budget allows another
    /// attempt. A hint is news already; only a request that goes back and forth pauses all the same.</summary>
    public async Task WaitAsync(
        RoutingTable seen, ShardId shard, RequestLane lane, int attempts, CancellationToken cancellationToken)
    {
        var known = seen.Find(shard)?.Revision;
        var mustPause = attempts > AttemptsWithoutPause && router.Find(shard)?.Revision != known;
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
