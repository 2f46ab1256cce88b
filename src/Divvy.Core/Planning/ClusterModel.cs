using Divvy.Core.Assignment;
using Divvy.Core.Health;
using Divvy.Core.Identity;

namespace Divvy.Core.Planning;

/// <summary>The planner's input as dense arrays: instances and shards are numbered in the order of their ids, so that
/// plans do not depend on the order of the input, and everything after this works on integers.</summary>
internal sealed class ClusterModel
{
    /// <summary>No instance.</summary>
    public const int Nobody = -1;

    private readonly Dictionary<SessionRef, int> bySession;
    private readonly Dictionary<InstanceId, int> byId;
    private readonly int[]?[] penalised;
    private readonly List<int> onTrial = [];
    private int[]? trials;

    public ClusterModel(PlanningInput input)
    {
        Policy = input.Policy;
        AreLoadsNew = input.AreLoadsNew;
        Instances = InOrder(input.Instances.AsSpan(), static instance => instance.Session.Instance);
        Shards = InOrder(input.Shards.AsSpan(), static shard => shard.Shard);
        bySession = new(Instances.Length, SessionComparer.Instance);
        byId = new(Instances.Length);
        Weight = new double[Instances.Length];
        Accepts = new bool[Instances.Length];
        for (var i = 0; i < Instances.Length; i++)
        {
            bySession.Add(Instances[i].Session, i);
            byId.Add(Instances[i].Session.Instance, i);
            Weight[i] = Instances[i].Weight;
        }
        ReadHealth();
        Zones = Policy.Strategy == PlacementStrategy.Balanced ? ZoneShares.Number(Instances, Accepts) : null;
        if (Zones is not null) ZoneShares.Limit(Weight, Zones, Accepts);
        Owner = new int[Shards.Length];
        Next = new int[Shards.Length];
        Pin = new int[Shards.Length];
        Situation = new ShardSituation[Shards.Length];
        penalised = new int[]?[Shards.Length];
        for (var s = 0; s < Shards.Length; s++) Read(s, Shards[s]);
        Loads = Policy.Strategy == PlacementStrategy.Balanced
            ? LoadWeights.Of(Policy, Shards, Accepts.Count(accepts => accepts))
            : null;
        IsAtRest = !Array.Exists(Shards, shard => shard.MovedOfLate) && !Situation.Contains(ShardSituation.InMotion);
    }

    public PlannerPolicy Policy { get; }

    public PlanningInstance[] Instances { get; }

    public PlanningShard[] Shards { get; }

    /// <summary>By instance: its capacity as it counts.</summary>
    public double[] Weight { get; }

    /// <summary>By instance that takes shards: the number of its zone; null: zones play no part in ownership.</summary>
    public int[]? Zones { get; }

    /// <summary>By instance: whether it takes shards.</summary>
    public bool[] Accepts { get; }

    /// <summary>Every instance that would take shards fails: the fault is not theirs, and shards stay where they
    /// are.</summary>
    public bool IsFrozen { get; private set; }

    public bool AnyAccepts { get; private set; }

    /// <summary>By shard: its part of the load; null: loads are not known, or play no part.</summary>
    public double[]? Loads { get; }

    /// <summary>Loads have only just become uneven.</summary>
    public bool AreLoadsNew { get; }

    /// <summary>No shard moves or has moved of late.</summary>
    public bool IsAtRest { get; }

    /// <summary>By shard: the live owner, or <see cref="Nobody"/>.</summary>
    public int[] Owner { get; }

    /// <summary>By shard: the live next owner, or <see cref="Nobody"/>.</summary>
    public int[] Next { get; }

    /// <summary>By shard: where a binding pin wants it, or <see cref="Nobody"/>.</summary>
    public int[] Pin { get; }

    public ShardSituation[] Situation { get; }

    /// <summary>The instance with this session; <see cref="Nobody"/> if it is gone.</summary>
    public int IndexOf(SessionRef session) => bySession.TryGetValue(session, out var index) ? index : Nobody;

    /// <summary>The instances to avoid for a shard: those that failed on it, and of one that nobody serves those on
    /// trial.
    /// </summary>
    public ReadOnlySpan<int> Penalised(int shard) => penalised[shard];

    public bool IsPenalised(int shard, int instance) => Penalised(shard).Contains(instance);

    /// <summary>Of those to avoid the ones that failed on it: avoided the longest.</summary>
    public ReadOnlySpan<int> Failed(int shard) =>
        Shards[shard].Penalised.IsDefaultOrEmpty ? [] : Known(Shards[shard].Penalised.AsSpan(), []);

    public string NameOf(int instance) => Instances[instance].Session.Instance.Value;

    private void ReadHealth()
    {
        var (takers, well) = (false, false);
        foreach (var instance in Instances)
        {
            AnyAccepts |= instance.Accepts;
            takers |= instance.Accepts && instance.Takes != HealthState.Suspended;
            well |= instance.Accepts && instance.Takes == HealthState.Well;
        }
        // Shards that fail where they are show by themselves when it is over; without any somebody has to be tried.
        IsFrozen = AnyAccepts && !well && (!takers || Array.Exists(Shards, shard => shard.IsFailing));
        for (var i = 0; i < Instances.Length; i++)
        {
            Accepts[i] = Instances[i].Accepts && (IsFrozen || Instances[i].Takes != HealthState.Suspended);
            if (well && Accepts[i] && Instances[i].Takes == HealthState.OnTrial) onTrial.Add(i);
        }
    }

    private void Read(int s, PlanningShard shard)
    {
        Owner[s] = shard.Owner is { } owner ? IndexOf(owner) : Nobody;
        Next[s] = shard.Next is { } next ? IndexOf(next) : Nobody;
        penalised[s] = Avoided(shard, isUnowned: Owner[s] == Nobody);
        Pin[s] = BindingPin(s, shard);
        Situation[s] = shard.Phase switch
        {
            ShardPhase.Closing => ShardSituation.Closing,
            _ when Owner[s] == Nobody => ShardSituation.Unowned,
            ShardPhase.Stable or ShardPhase.Activating when shard.IsFailing && !IsLive(shard.Former) =>
                ShardSituation.Failing,
            ShardPhase.Activating => ShardSituation.Activating,
            ShardPhase.Stable => ShardSituation.Settled,
            _ when IsStranded(s, shard.Phase) => ShardSituation.Stranded,
            _ => ShardSituation.InMotion,
        };
    }

    private int BindingPin(int s, PlanningShard shard)
    {
        if (shard.Pin is not { } id || !byId.TryGetValue(id, out var pin)) return Nobody;
        if (Owner[s] == pin) return Instances[pin].Status == InstanceStatus.Draining ? Nobody : pin;
        return Accepts[pin] ? pin : Nobody;
    }

    /// <summary>A yielding owner is past the point where giving up is cheap: only a next owner that is gone ends
    /// that.</summary>
    private bool IsStranded(int s, ShardPhase phase)
    {
        var next = Next[s];
        if (next == Nobody) return true;
        if (phase != ShardPhase.Preparing) return false;
        return Instances[next].Status == InstanceStatus.Draining || (Pin[s] != Nobody && Pin[s] != next);
    }

    private bool IsLive(SessionRef? session) => session is { } some && IndexOf(some) != Nobody;

    /// <summary>A shard that nobody serves does not go on trial.</summary>
    private int[]? Avoided(PlanningShard shard, bool isUnowned)
    {
        if (!shard.Penalised.IsDefaultOrEmpty)
        {
            return Known(shard.Penalised.AsSpan(), isUnowned ? onTrial : []);
        }
        return isUnowned && onTrial.Count > 0 ? trials ??= [.. onTrial] : null;
    }

    private int[] Known(ReadOnlySpan<InstanceId> ids, List<int> others)
    {
        var known = new List<int>(others);
        foreach (var id in ids)
        {
            if (byId.TryGetValue(id, out var index)) known.Add(index);
        }
        return [.. known];
    }

    /// <summary>A copy in the order of the ids; what comes sorted, as from the store, costs one pass.</summary>
    private static T[] InOrder<T, TKey>(ReadOnlySpan<T> items, Func<T, TKey> key)
        where TKey : IComparable<TKey>
    {
        var sorted = items.ToArray();
        for (var i = 1; i < sorted.Length; i++)
        {
            if (key(sorted[i - 1]).CompareTo(key(sorted[i])) < 0) continue;
            Array.Sort(sorted, (left, right) => key(left).CompareTo(key(right)));
            break;
        }
        for (var i = 1; i < sorted.Length; i++)
        {
            if (key(sorted[i - 1]).CompareTo(key(sorted[i])) != 0) continue;
            throw new ArgumentException($"{typeof(T).Name} '{key(sorted[i])}' occurs twice; ids must be unique.");
        }
        return sorted;
    }
}
