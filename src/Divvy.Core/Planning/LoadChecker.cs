using System.Collections.Immutable;
using Divvy.Core.Assignment;
using Divvy.Core.Identity;

namespace Divvy.Core.Planning;

/// <summary>
/// Whether each move made for balance's sake is worth it where loads are known. The shard must have been where it is
/// for a while, or go to an instance that has owned no shard for that long and has less than half of its share.
/// Of the two instances, whoever carries more once the plan is carried out must carry less than whoever
/// does without it; else the load has only been carried round. And one of the two must have been out of balance: one
/// above its share, or one far below.
/// </summary>
internal static class LoadChecker
{
    private const double Rounding = 1e-9;

    /// <summary>Of so many seconds are the requests in a load.</summary>
    private const double SmoothedSeconds = 8.7;

    /// <summary>Whether the input says anything about loads.</summary>
    public static bool Knows(PlanningInput input)
    {
        var totals = Totals(input);
        var standing = totals.StoredMiB + totals.Reported;
        return ((totals.Requests + standing) * input.Policy.RequestWeight)
            + ((totals.Busy + standing) * input.Policy.BusyWeight) > 0;
    }

    public static void Check(
        CheckedCluster cluster,
        Dictionary<ShardId, PlannedChange> changes,
        ImmutableArray<PlanViolation>.Builder violations)
    {
        var moves = new List<(PlanningShard Shard, PlanningInstance From, PlanningInstance To)>();
        var (before, after) = (new Loads(cluster), new Loads(cluster));
        foreach (var shard in cluster.Input.Shards)
        {
            if (shard.Phase == ShardPhase.Closing) continue;
            changes.TryGetValue(shard.Shard, out var change);
            var move = change is { Kind: PlannedChangeKind.Move }
                ? BalanceChecker.IsForBalance(cluster, shard, change)
                : null;
            after.Add(BalanceChecker.Settles(cluster, shard, change), shard);
            before.Add(BalanceChecker.Settles(cluster, shard, move is null ? change : null), shard);
            if (move is { } made) moves.Add((shard, made.From, made.To));
        }
        HashSet<SessionRef?> established = moves.Exists(move => move.Shard.MovedOfLate)
            ? [.. cluster.Input.Shards.Where(shard => !shard.MovedOfLate).Select(shard => shard.Owner)]
            : [];
        foreach (var (shard, from, to) in moves)
        {
            if (shard.MovedOfLate && (established.Contains(to.Session) || !before.HasFewShards(to)))
            {
                violations.Add(new(PlanViolationKind.MovedTooSoon, shard.Shard, "it changed owner recently"));
            }
            var (more, less) = (Math.Max(before.Of(from), before.Of(to)), Math.Min(before.Of(from), before.Of(to)));
            var isBetter = Math.Max(after.Of(from), after.Of(to)) < more - Rounding;
            if (isBetter && (more > 1 || less < 0.5)) continue;
            violations.Add(new(
                PlanViolationKind.BalanceNotBetter,
                shard.Shard,
                $"{from.Session} carried {before.Of(from):0.00} x the mean, and {to.Session} carries"
                    + $" {after.Of(to):0.00} afterwards"));
        }
    }

    private static ShardDemand Totals(PlanningInput input) =>
        input.Shards.Aggregate(default(ShardDemand), (sum, shard) => sum + shard.Demand);

    /// <summary>What instances carry, relative to what those that take shards carry on average.</summary>
    private sealed class Loads(CheckedCluster cluster)
    {
        private readonly ShardDemand totals = Totals(cluster.Input);
        private readonly int takers = Math.Max(1, cluster.Input.Instances.Count(cluster.MayTake));
        private readonly double idle = Idle(cluster);
        private readonly double certainRequests = Certain(cluster, demand => demand.Requests, 1);
        private readonly double certainBusy = Certain(cluster, demand => demand.Busy, 2);
        private readonly Dictionary<SessionRef, double> loads = new(SessionComparer.Instance);
        private readonly Dictionary<SessionRef, int> counts = new(SessionComparer.Instance);
        private double? mean;

        public void Add(SessionRef? at, PlanningShard shard)
        {
            if (at is not { } session) return;
            loads[session] = loads.GetValueOrDefault(session) + WeightOf(shard);
            counts[session] = counts.GetValueOrDefault(session) + 1;
        }

        public bool HasFewShards(PlanningInstance instance)
        {
            var capacity = cluster.Input.Instances.Where(cluster.MayTake).Sum(cluster.WeightOf);
            var share = cluster.Input.Shards.Length * cluster.WeightOf(instance) / capacity;
            return counts.GetValueOrDefault(instance.Session) < share / 2;
        }

        public double Of(PlanningInstance instance)
        {
            mean ??= Mean();
            return loads.GetValueOrDefault(instance.Session) / cluster.WeightOf(instance) / mean.Value;
        }

        /// <summary>Idle shards weigh as much together as a few requests would on each instance.</summary>
        private static double Idle(CheckedCluster cluster)
        {
            var totals = Totals(cluster.Input);
            var takers = Math.Max(1, cluster.Input.Instances.Count(cluster.MayTake));
            double[] amounts =
            [
                totals.Requests / PlannerPolicy.IdleRequests, totals.Busy / PlannerPolicy.IdleBusy,
                totals.StoredMiB / PlannerPolicy.IdleStoredMiB, totals.Reported / PlannerPolicy.IdleReported,
            ];
            return takers / amounts.Max() / cluster.Input.Shards.Length;
        }

        /// <summary>Requests come at random: which part of what tells shards apart is more than that.</summary>
        /// <param name="cluster">The shards.</param>
        /// <param name="metric">One of a shard's metrics.</param>
        /// <param name="chances">How many things in it are left to chance.</param>
        private static double Certain(CheckedCluster cluster, Func<ShardDemand, double> metric, int chances)
        {
            var shards = cluster.Input.Shards;
            var counted = Totals(cluster.Input).Requests / shards.Length * SmoothedSeconds;
            if (counted <= 0) return 1;
            var mean = shards.Average(shard => metric(shard.Demand));
            var variance = shards.Average(shard => Math.Pow(metric(shard.Demand) - mean, 2));
            var byChance = mean * mean * chances / counted;
            return variance > byChance ? 1 - (byChance / variance) : 0;
        }

        private double Mean()
        {
            var (load, capacity) = (0.0, 0.0);
            foreach (var instance in cluster.Input.Instances)
            {
                if (!cluster.MayTake(instance)) continue;
                load += loads.GetValueOrDefault(instance.Session);
                capacity += cluster.WeightOf(instance);
            }
            return load / capacity;
        }

        /// <summary>What a shard differs by for certain, on top of the mean.</summary>
        private double Told(double value, double total, double certain) =>
            (value * certain) + (total / cluster.Input.Shards.Length * (1 - certain));

        private double WeightOf(PlanningShard shard)
        {
            var policy = cluster.Input.Policy;
            var requests = policy.RequestWeight / (totals.Requests + (PlannerPolicy.IdleRequests * takers));
            var busy = policy.BusyWeight / (totals.Busy + (PlannerPolicy.IdleBusy * takers));
            var meanWeight = (policy.RequestWeight + policy.BusyWeight) / 2;
            var stored = meanWeight / (totals.StoredMiB + (PlannerPolicy.IdleStoredMiB * takers));
            var reported = meanWeight / (totals.Reported + (PlannerPolicy.IdleReported * takers));
            var weight = (requests * Told(shard.Demand.Requests, totals.Requests, certainRequests))
                + (busy * Told(shard.Demand.Busy, totals.Busy, certainBusy))
                + (stored * shard.Demand.StoredMiB) + (reported * shard.Demand.Reported);
            var metrics = (requests * totals.Requests) + (busy * totals.Busy)
                + (stored * totals.StoredMiB) + (reported * totals.Reported);
            return (weight / metrics) + idle;
        }
    }
}
