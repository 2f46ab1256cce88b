using Divvy.Core.Assignment;
using Divvy.Core.Health;
using Divvy.Core.Identity;

namespace Divvy.Core.Planning;

/// <summary>The input as the checker looks things up in it.</summary>
internal sealed class CheckedCluster
{
    private readonly Dictionary<SessionRef, PlanningInstance> instances;
    private readonly Dictionary<InstanceId, PlanningInstance> byId;
    private readonly HashSet<SessionRef> failing = new(SessionComparer.Instance);
    private readonly bool anyTakes;
    private readonly bool anyWell;
    private readonly (string? Zone, double Scale) crowded;

    public CheckedCluster(PlanningInput input)
    {
        Input = input;
        instances = new(input.Instances.Length, SessionComparer.Instance);
        byId = new(input.Instances.Length);
        foreach (var instance in input.Instances)
        {
            instances.Add(instance.Session, instance);
            byId.Add(instance.Session.Instance, instance);
            AnyAccepts |= instance.Accepts;
            anyTakes |= instance is { Accepts: true, Takes: not HealthState.Suspended };
            anyWell |= instance is { Accepts: true, Takes: HealthState.Well };
        }
        Shards = new(input.Shards.Length);
        foreach (var shard in input.Shards)
        {
            Shards.Add(shard.Shard, shard);
            if (shard is { IsFailing: true, Owner: { } owner }) failing.Add(owner);
        }
        var takers = input.Instances.Where(MayTake).ToList();
        HasZones = takers.TrueForAll(taker => !string.IsNullOrEmpty(taker.Zone))
            && takers.Exists(taker => taker.Zone != takers[0].Zone);
        if (HasZones) crowded = FindCrowded(takers);
    }

    public PlanningInput Input { get; }

    public Dictionary<ShardId, PlanningShard> Shards { get; }

    public bool AnyAccepts { get; }

    /// <summary>Every instance that may take shards has a zone, and not all have the same.</summary>
    public bool HasZones { get; }

    /// <summary>Whoever would take shards fails: the fault is everybody's.</summary>
    public bool AllFail => AnyAccepts && !anyWell && (!anyTakes || failing.Count > 0);

    /// <summary>Whether the instance may be given shards now. Where all fail, what nobody serves goes to any.</summary>
    public bool MayTake(PlanningInstance instance) =>
        instance.Accepts && (AllFail || instance.Takes != HealthState.Suspended);

    /// <summary>What the share of an instance that may take shards is proportional to.</summary>
    public double WeightOf(PlanningInstance instance) =>
        HasZones && instance.Zone == crowded.Zone ? instance.Weight * crowded.Scale : instance.Weight;

    /// <summary>Whether the instance shows that it can serve: it is well, and no shard that it has fails.</summary>
    public bool IsSound(PlanningInstance instance) =>
        instance.Accepts && instance.Takes == HealthState.Well && !failing.Contains(instance.Session);

    /// <summary>The live instance with this session, if there is one.</summary>
    public PlanningInstance? Find(SessionRef? session) =>
        session is { } known ? instances.GetValueOrDefault(known) : null;

    /// <summary>Where a pin wants the shard, while it binds (see <see cref="PlanningShard"/>).</summary>
    public PlanningInstance? BindingPin(PlanningShard shard)
    {
        if (shard.Pin is not { } id || !byId.TryGetValue(id, out var instance)) return null;
        var binds = shard.Owner == instance.Session ? instance.Status != InstanceStatus.Draining : MayTake(instance);
        return binds ? instance : null;
    }

    /// <summary>Whether the shard has a live owner and is on the way to another, or has just come to it.</summary>
    public bool IsInMotion(PlanningShard shard) =>
        shard.Phase is ShardPhase.Preparing or ShardPhase.Yielding or ShardPhase.Activating
        && Find(shard.Owner) is not null;

    /// <summary>Who has a part in the planned move that the shard is in; nobody: it is in none. Who has yielded has
    /// none any more.</summary>
    public (SessionRef? From, SessionRef? To) Move(PlanningShard shard)
    {
        if (!IsInMotion(shard)) return default;
        if (shard.Phase != ShardPhase.Activating) return (shard.Owner, shard.Next);
        return Find(shard.Former) is null ? default : (null, shard.Owner);
    }

    /// <summary>Whether an instance takes shards that has not failed on this one.</summary>
    public bool IsAnyUnpenalised(PlanningShard shard, bool andWell = false)
    {
        foreach (var instance in Input.Instances)
        {
            if (!MayTake(instance) || (andWell && instance.Takes != HealthState.Well)) continue;
            if (shard.Penalised.IsDefaultOrEmpty || !shard.Penalised.Contains(instance.Session.Instance)) return true;
        }
        return false;
    }

    /// <summary>The zone with more than half of the capacity, if any. The others together get half of the shards, or
    /// one and a half times their share if that is less.</summary>
    private static (string? Zone, double Scale) FindCrowded(List<PlanningInstance> takers)
    {
        var zone = takers.GroupBy(taker => taker.Zone).MaxBy(group => group.Sum(taker => taker.Weight))!;
        var own = zone.Sum(taker => taker.Weight);
        var others = takers.Where(taker => taker.Zone != zone.Key).Sum(taker => taker.Weight);
        var othersShare = Math.Min(0.5, 1.5 * others / (own + others));
        return own > others ? (zone.Key, others * (1 - othersShare) / othersShare / own) : default;
    }
}
