using System.Collections.Immutable;
using Divvy.Core.Assignment;
using Divvy.Core.Health;
using Divvy.Core.Identity;

namespace Divvy.Core.Planning;

/// <summary>Whether a plan keeps to the budget of moves under way. What was begun before may exceed it (the policy may
/// have changed); then nothing may be added.</summary>
internal static class BudgetChecker
{
    public static void Check(
        CheckedCluster cluster,
        Dictionary<ShardId, PlannedChange> changes,
        ImmutableArray<PlanViolation>.Builder violations)
    {
        var policy = cluster.Input.Policy;
        var (total, added) = (0, 0);
        var all = new Dictionary<SessionRef, (int Moves, int Added)>(SessionComparer.Instance);
        var arriving = new Dictionary<SessionRef, int>(SessionComparer.Instance);
        var begun = new HashSet<SessionRef>(SessionComparer.Instance);
        foreach (var shard in cluster.Input.Shards)
        {
            if (shard.Phase == ShardPhase.Closing) continue;
            var (from, to) = cluster.Move(shard);
            if (from is not null || to is not null) total++;
            Count(from, 0);
            Count(to, 0);
            Arrives(shard);
            if (cluster.IsInMotion(shard)) continue;
            if (changes.TryGetValue(shard.Shard, out var change) && change.Kind == PlannedChangeKind.Move)
            {
                total++;
                added++;
                Count(shard.Owner, 1);
                Count(change.To, 1);
                arriving[change.To!.Value] = arriving.GetValueOrDefault(change.To.Value) + 1;
                begun.Add(change.To.Value);
            }
        }
        foreach (var session in begun)
        {
            if (cluster.Find(session) is not { Takes: HealthState.OnTrial } || arriving[session] <= 1) continue;
            violations.Add(new(
                PlanViolationKind.TrialExceeded,
                null,
                $"{session} is on trial with {arriving[session]} shards at a time"));
        }
        if (added > 0 && total > policy.MaxMovesInFlight)
        {
            violations.Add(new(
                PlanViolationKind.BudgetExceeded, null, $"{total} moves in flight, {policy.MaxMovesInFlight} allowed"));
        }
        foreach (var instance in cluster.Input.Instances)
        {
            var (moves, addedHere) = all.GetValueOrDefault(instance.Session);
            if (addedHere == 0 || moves <= policy.MaxMovesPerInstance) continue;
            violations.Add(new(
                PlanViolationKind.InstanceBudgetExceeded,
                null,
                $"{instance.Session} takes part in {moves} moves, {policy.MaxMovesPerInstance} allowed"));
        }

        void Arrives(PlanningShard shard)
        {
            if (cluster.Find(shard.Owner) is null) return;
            var to = shard.Phase is ShardPhase.Preparing or ShardPhase.Yielding ? shard.Next
                : shard.Phase == ShardPhase.Activating || shard.IsFailing ? shard.Owner
                : null;
            if (to is { } session) arriving[session] = arriving.GetValueOrDefault(session) + 1;
        }

        void Count(SessionRef? instance, int newOnes)
        {
            if (instance is not { } session) return;
            var (moves, addedHere) = all.GetValueOrDefault(session);
            all[session] = (moves + 1, addedHere + newOnes);
        }
    }
}
