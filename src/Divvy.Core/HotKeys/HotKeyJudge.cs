using System.Collections.Immutable;

namespace Divvy.Core.HotKeys;

/// <summary>Determines which keys are hot, one evaluation step at a time.</summary>
/// <remarks>
/// The problem: a large share of a quiet shard is no heat, a busy key of an idle service neither, and a shard with one
/// key in front of a working cache looks cool. So a key is hot by three tests, all on demand, which is counted before
/// any cache (a working one does not end its own reason):
///
/// 1. its share of its shard's requests is above <see cref="HotKeyPolicy.Share"/> for certain: the lower bound of its
///    count, and then of the share that this is a sample of (Wilson, 99 %);
/// 2. it uses a part of the shard's capacity, or has a number of requests a second where that is not known;
/// 3. its shard gets more than the others do, or is busy by itself.
///
/// It passes them in several steps in a row to become hot, and falls below half of the first two for a while to be cool
/// again. Reads no clock. Not thread-safe.
/// </remarks>
public sealed class HotKeyJudge
{
    private static readonly IComparer<(ulong Hash, string Key)> ByKey = Comparer<(ulong Hash, string Key)>.Create(
        static (left, right) => left.Hash != right.Hash
            ? left.Hash.CompareTo(right.Hash)
            : string.CompareOrdinal(left.Key, right.Key));

    private readonly HotKeyPolicy policy;
    private SortedDictionary<(ulong Hash, string Key), Candidate> candidates = new(ByKey);

    /// <exception cref="ArgumentException">A limit is out of its range.</exception>
    public HotKeyJudge(HotKeyPolicy policy)
    {
        ArgumentNullException.ThrowIfNull(policy);
        OptionErrors.ThrowIfAny(policy.Validate(), nameof(policy));
        this.policy = policy;
    }

    /// <summary>The keys that are hot now, those with the most requests first.</summary>
    /// <param name="nowMs">Now, by a clock that does not go back.</param>
    /// <param name="demand">The requests per key, before any cache.</param>
    /// <param name="shards">The requests per shard in the same period.</param>
    public ImmutableArray<HotKeyVerdict> Step(long nowMs, KeyReport demand, IReadOnlyList<ShardDemand> shards)
    {
        ArgumentNullException.ThrowIfNull(demand);
        ArgumentNullException.ThrowIfNull(shards);
        var field = new ShardField(shards);
        var next = new SortedDictionary<(ulong Hash, string Key), Candidate>(ByKey);
        foreach (var key in demand.Top)
        {
            if (field.Find(key.Hash) is not { } shard) continue;
            Judge(next, KeyHeat.Of(key, demand, shard), field, nowMs);
        }

        foreach (var (id, candidate) in candidates)
        {
            // A hot key that is not listed any more is hardly asked for; it stays for as long as it is held.
            if (!candidate.IsHot || field.Find(id.Hash) is not { } shard || demand.Top.Any(IsThis)) continue;
            Judge(next, new KeyHeat(id.Key, id.Hash, shard, 0, 0, 0), field, nowMs);

            bool IsThis(KeyCount key) => key.Hash == id.Hash && key.Key == id.Key;
        }

        candidates = next;
        return
        [
            .. next.Values.Where(candidate => candidate.IsHot)
                .OrderByDescending(candidate => candidate.Heat.PerSecond)
                .Take(policy.MaxKeys)
                .Select(candidate => candidate.Verdict),
        ];
    }

    private void Judge(
        SortedDictionary<(ulong Hash, string Key), Candidate> next, KeyHeat heat, ShardField field, long nowMs)
    {
        var id = (heat.Hash, heat.Key);
        var before = candidates.GetValueOrDefault(id);
        if (before is { IsHot: true })
        {
            if (IsWarm(heat)) next[id] = new Candidate(heat, before.Steps, true, nowMs, heat.Reason(field));
            else if (nowMs - before.WarmAtMs < policy.HoldMs) next[id] = before with { Heat = heat };
        }
        else if (IsHot(heat, field))
        {
            var steps = (before?.Steps ?? 0) + 1;
            next[id] = new Candidate(heat, steps, steps >= policy.StepsToEnter, nowMs, heat.Reason(field));
        }
    }

    private bool IsHot(KeyHeat heat, ShardField field) =>
        heat.CertainShare > policy.Share && heat.Weight(policy) >= 1 && IsLoaded(heat.Shard, field);

    private bool IsWarm(KeyHeat heat) => heat.Share >= policy.Share / 2 && heat.Weight(policy) >= 0.5;

    private bool IsLoaded(ShardDemand shard, ShardField field) =>
        field.Count == 1
        || shard.PerSecond > policy.Imbalance * field.Mean
        || (shard.Capacity > 0 && shard.PerSecond >= policy.BusyCapacityShare * shard.Capacity);

    /// <param name="Heat">How it is now.</param>
    /// <param name="Steps">How many steps in a row it has passed the tests.</param>
    /// <param name="IsHot">Whether it is hot.</param>
    /// <param name="WarmAtMs">When it was last above half of the limits.</param>
    /// <param name="Reason">Why it was above the limits then.</param>
    private sealed record Candidate(KeyHeat Heat, int Steps, bool IsHot, long WarmAtMs, string Reason)
    {
        public HotKeyVerdict Verdict => new(Heat.Key, Heat.Hash, Heat.Shard.Shard, Heat.Share, Heat.PerSecond, Reason);
    }
}
