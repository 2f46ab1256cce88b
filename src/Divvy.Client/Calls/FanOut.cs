using Divvy.Client.Routing;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Core.Routing;

namespace Divvy.Client.Calls;

/// <summary>One call to every shard. Used once.</summary>
/// <remarks>The ranges of the results always cover each key exactly once. A shard that is split or merged before it
/// replies is replaced by its successors. If a successor also covers a shard that may have run the call, only an
/// idempotent call is sent to it, and its result replaces the earlier one.</remarks>
internal sealed class FanOut<TReply>(
    ShardRouter router, Func<ShardId, ValueTask<TReply>> call, TimeSpan deadline, int maxConcurrency)
{
    /// <summary>How often successors are called in place of shards that have gone.</summary>
    private const int MaxRounds = 8;

    private readonly List<ShardResult<TReply>> results = [];

    public required string Name { get; init; }

    public required bool IsIdempotent { get; init; }

    public async Task<IReadOnlyList<ShardResult<TReply>>> RunAsync(CancellationToken cancellationToken)
    {
        var table = await WaitForTableAsync(cancellationToken).ConfigureAwait(false) ?? throw new ShardCallException(
            ShardCallFailure.DeadlineExceeded,
            $"{Name} for all shards of {router.Namespace}: no complete routing table has arrived within"
            + $" {deadline.TotalSeconds:0.###} s. {router.LastFailure?.Message}".TrimEnd(),
            mayHaveRun: false);
        await CallAsync([.. table.Entries]).ConfigureAwait(false);
        for (var round = 0; round < MaxRounds && !table.IsListed && results.Exists(IsGone); round++)
        {
            if (await WaitForTableAsync(cancellationToken).ConfigureAwait(false) is not { } current)
                break;
            await CallAsync(TakeSuccessors(current)).ConfigureAwait(false);
        }

        return [.. results.OrderBy(result => result.Range.Start).ThenBy(result => result.Shard)];
    }

    private static bool IsGone(ShardResult<TReply> result) => result.Failure?.Failure == ShardCallFailure.NoSuchShard;

    /// <summary>The shards of a new namespace appear in several steps.</summary>
    private static bool IsComplete(RoutingTable table) => table.IsListed
        || table.Entries.Aggregate(UInt128.Zero, (sum, entry) => sum + entry.Range.Width) == HashRange.Full.Width;

    private async Task<RoutingTable?> WaitForTableAsync(CancellationToken cancellationToken)
    {
        using var late = new SafeTimeout(deadline, router.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            var table = router.Table;
            while (!IsComplete(table))
                table = await router.WaitForChangeAsync(table, both.Token).ConfigureAwait(false);
            return table;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task CallAsync(List<RouteEntry> entries)
    {
        var (replies, next) = (new ShardResult<TReply>[entries.Count], -1);
        await Task.WhenAll(Enumerable.Range(0, Math.Min(maxConcurrency, entries.Count)).Select(async _ =>
        {
            for (int index; (index = Interlocked.Increment(ref next)) < entries.Count;)
                replies[index] = await CallAsync(entries[index]).ConfigureAwait(false);
        })).ConfigureAwait(false);
        results.AddRange(replies);
    }

    private async Task<ShardResult<TReply>> CallAsync(RouteEntry entry)
    {
        try
        {
            return new(entry.Shard, entry.Range, await call(entry.Shard).ConfigureAwait(false), null);
        }
        catch (ShardCallException failure)
        {
            return new(entry.Shard, entry.Range, default!, failure);
        }
    }

    /// <summary>Returns the shards to call next, and removes the results that they replace.</summary>
    private List<RouteEntry> TakeSuccessors(RoutingTable table)
    {
        List<RouteEntry> next = [];
        foreach (var gone in results.FindAll(IsGone).Where(results.Contains))
        {
            List<ShardResult<TReply>> replaced = [gone];
            List<RouteEntry> successors;
            // Widen the range until the old and the new shards end at the same keys.
            for (var range = gone.Range; ;)
            {
                successors = [.. table.Entries.Where(entry => entry.Range.Overlaps(range))];
                var covered = new HashRange(successors[0].Range.Start, successors[^1].Range.End);
                if (covered == range)
                    break;
                replaced = [.. results.Where(one => one.Range.Overlaps(covered)).OrderBy(one => one.Range.Start)];
                range = new HashRange(replaced[0].Range.Start, replaced[^1].Range.End);
            }

            if (!IsIdempotent && replaced.Exists(one => one.Failure is not { MayHaveRun: false }))
                continue;
            results.RemoveAll(replaced.Contains);
            next.AddRange(successors);
        }

        return next;
    }
}
