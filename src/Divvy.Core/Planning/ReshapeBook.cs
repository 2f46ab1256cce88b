using System.Collections.Immutable;
using System.Globalization;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Core.Planning;

/// <summary>Decides which shards of a <c>ranges</c> namespace are split and merged.</summary>
/// <remarks>
/// A shard that carries far more than the others prevents balance: it cannot be moved in parts. It is split where half
/// of its load lies on either side. Where there is no such place, because one key has most of it, a split does no good
/// and is left alone. Neighbours that have been cold for a while are merged again, so that what one hot day split does
/// not stay for ever; if they have different owners, one of them moves first.
///
/// It remembers since when neighbours are cold and which are joining; a successor counts from scratch. The clock is the
/// caller's. Not thread-safe.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReshapeBook
{
    /// <summary>Splits and merges that begin at a time: each stops its shards for a moment.</summary>
    public const int MaxAtOnce = 8;

    /// <summary>The maximum shard count, as a multiple of the minimum.</summary>
    public const int MostTimes = 16;

    /// <summary>Requests a second, or requests inside at a time, below which no shard is hot.</summary>
    private static readonly ShardDemand leastHot = new(20, 0.5);

    /// <summary>The least part of a shard's load on either side of a split.</summary>
    private const double LeastPart = 0.2;

    /// <summary>The part of an instance's share from which on a shard is in the way of balance.</summary>
    private const double InTheWay = 0.25;

    private readonly Dictionary<(ShardId Low, ShardId High), long> coldSinceMs = [];
    private IReadOnlyDictionary<ShardId, InstanceId> lastJoins = Reshapings.None.Joins;

    /// <summary>Neighbours are cold, and are merged when they have been for long enough.</summary>
    public bool IsWaiting => coldSinceMs.Count > 0;

    /// <param name="shards">All shards of the namespace.</param>
    /// <param name="instances">How many instances take shards.</param>
    /// <param name="policy">When to split and merge.</param>
    /// <param name="nowMs">Now.</param>
    public Reshapings Decide(IReadOnlyList<RangedShard> shards, int instances, ReshapePolicy policy, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(shards);
        ArgumentNullException.ThrowIfNull(policy);
        if (policy.SplitAt <= 0 || shards.Count == 0 || instances == 0)
        {
            coldSinceMs.Clear();
            return Reshapings.None;
        }

        var weights = Weigh(shards, policy);
        var splits = Splits(shards, weights, instances, policy);
        return Merges(shards, weights, policy, nowMs) with { Splits = splits };
    }

    /// <summary>By shard: its load, relative to that of a shard on average.</summary>
    private static double[] Weigh(IReadOnlyList<RangedShard> shards, ReshapePolicy policy)
    {
        // Only of requests is it known where in a range they fall.
        var demands = shards.Select(shard => new ShardDemand(shard.Demand.Requests, shard.Demand.Busy));
        if (LoadWeights.Of(policy.Weights, [.. demands], null) is not { } weights)
        {
            return new double[shards.Count];
        }

        var mean = weights.Sum() / weights.Length;
        return Array.ConvertAll(weights, weight => weight / mean);
    }

    private static bool MayBeHot(ShardDemand demand) =>
        demand.Requests >= leastHot.Requests || demand.Busy >= leastHot.Busy;

    private static ImmutableArray<PlannedSplit> Splits(
        IReadOnlyList<RangedShard> shards, double[] weights, int instances, ReshapePolicy policy)
    {
        var room = Math.Min(MaxAtOnce, (MostTimes * (policy.GrowsTo ?? policy.LeastShards)) - shards.Count);
        var splits = ImmutableArray.CreateBuilder<PlannedSplit>();
        var least = Math.Max(policy.SplitAt, InTheWay * shards.Count / instances);
        foreach (var i in Enumerable.Range(0, weights.Length).Where(i => weights[i] > least)
            .OrderByDescending(i => weights[i]).ThenBy(i => i))
        {
            var shard = shards[i];
            if (splits.Count >= room || !MayBeHot(shard.Demand) || shard.Owner is null
                || Median(shard.Range, shard.Parts) is not { } boundary)
            {
                continue;
            }

            var times = weights[i].ToString("0.0", CultureInfo.InvariantCulture);
            var rate = shard.Demand.Requests.ToString("0", CultureInfo.InvariantCulture);
            splits.Add(new PlannedSplit(
                shard.Shard, boundary, $"split: it carried {times} x the mean of a shard ({rate} req/s)"));
        }

        return splits.DrainToImmutable();
    }

    /// <summary>The border between two parts of a range with the most even load on its sides; null: there is none that
    /// would help.</summary>
    /// <param name="range">The keys.</param>
    /// <param name="parts">How requests are spread over equal parts of the range; empty: not known.</param>
    public static ulong? Median(HashRange range, IReadOnlyList<int> parts)
    {
        ArgumentNullException.ThrowIfNull(parts);
        double total = parts.Sum();
        var (best, smaller, below) = (0, 0.0, 0.0);
        for (var part = 1; part < parts.Count; part++)
        {
            below += parts[part - 1];
            var less = Math.Min(below, total - below);
            if (less > smaller)
            {
                (best, smaller) = (part, less);
            }
        }

        if (smaller < LeastPart * total || best == 0)
        {
            return null;
        }

        var boundary = range.Shorten(range.PartStart(best, parts.Count));
        return boundary != range.Start && range.Contains(boundary) ? boundary : null;
    }

    private Reshapings Merges(
        IReadOnlyList<RangedShard> shards, double[] weights, ReshapePolicy policy, long nowMs)
    {
        var cold = new List<(RangedShard Low, RangedShard High, double Weight)>();
        var ordered = Enumerable.Range(0, shards.Count).OrderBy(i => shards[i].Range.Start).ToArray();
        for (var n = 1; n < ordered.Length; n++)
        {
            var (low, high) = (shards[ordered[n - 1]], shards[ordered[n]]);
            var weight = weights[ordered[n - 1]] + weights[ordered[n]];
            var isCold = weight <= policy.SplitAt / 2 || !MayBeHot(low.Demand + high.Demand);
            if (!isCold || low.IsPinned || high.IsPinned || low.Range.End != high.Range.Start
                || !AreOfOneFirst(low.Range, high.Range, policy.LeastShards)
                || UndoesGrowth(low.Range.Width + high.Range.Width, policy))
            {
                continue;
            }

            cold.Add((low, high, weight));
        }

        var known = cold.Select(pair => (pair.Low.Shard, pair.High.Shard)).ToHashSet();
        foreach (var pair in coldSinceMs.Keys.Where(pair => !known.Contains(pair)).ToArray())
        {
            coldSinceMs.Remove(pair);
        }

        foreach (var pair in known)
        {
            coldSinceMs.TryAdd(pair, nowMs);
        }

        var ripe = cold.Where(pair => nowMs - coldSinceMs[(pair.Low.Shard, pair.High.Shard)] >= policy.MergeAfterMs);
        var chosen = Choose(ripe, Math.Clamp(shards.Count - (policy.GrowsTo ?? 0), 0, MaxAtOnce));
        lastJoins = chosen.Joins;
        return chosen;
    }

    /// <summary>Both have keys of one of the first shards: more than those is never put together, so that in the end
    /// the layout is what it was.</summary>
    private static bool AreOfOneFirst(HashRange low, HashRange high, int count) =>
        HashRange.IndexOf(low.Start, count) == HashRange.IndexOf(high.Last, count);

    /// <summary>Whether a range is wider than those that growth makes, with a margin for rounded boundaries.</summary>
    private static bool UndoesGrowth(UInt128 width, ReshapePolicy policy) =>
        policy.GrowsTo is { } target
        && (double)width * (target - (target % policy.LeastShards)) > 1.01 * (double)HashRange.Full.Width;

    /// <summary>What was split is put together again before others, and narrow ranges before wide ones, so that the
    /// ranges stay alike.</summary>
    private Reshapings Choose(IEnumerable<(RangedShard Low, RangedShard High, double Weight)> ripe, int room)
    {
        var merges = ImmutableArray.CreateBuilder<PlannedMerge>();
        var joins = ImmutableSortedDictionary.CreateBuilder<ShardId, InstanceId>();
        var taken = new HashSet<ShardId>();
        foreach (var (low, high, _) in ripe
            .OrderBy(pair => pair.Low.Parent is { } parent && parent == pair.High.Parent ? 0 : 1)
            .ThenBy(pair => pair.Low.Range.Width + pair.High.Range.Width).ThenBy(pair => pair.Low.Range.Start))
        {
            if (room == 0 || taken.Contains(low.Shard) || taken.Contains(high.Shard))
            {
                continue;
            }

            taken.Add(low.Shard);
            taken.Add(high.Shard);
            room--;
            // The pair stays bound while one moves to the other. Otherwise balancing moves that one away, endlessly.
            if (low.Owner is not { } owner
                || (high.Owner is null && lastJoins.GetValueOrDefault(high.Shard) != owner.Instance))
            {
                continue;
            }

            if (owner == high.Owner)
            {
                merges.Add(new PlannedMerge(low.Shard, high.Shard, $"merged: {low.Shard} and {high.Shard} were cold"));
                continue;
            }

            joins[low.Shard] = owner.Instance;
            joins[high.Shard] = owner.Instance;
        }

        return new Reshapings([], merges.DrainToImmutable(), joins.ToImmutable());
    }
}
