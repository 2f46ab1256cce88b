using Divvy.Core.Assignment;
using Divvy.Core.Health;
using Divvy.Core.Identity;
using Divvy.Core.Planning;
using FsCheck;
using FsCheck.Fluent;

namespace Divvy.Core.Tests.Planning;

/// <summary>Clusters in any state that the store can be in: instances come, go, drain and are cordoned; shards are
/// anywhere in a move, their owners and standbys may be gone, and pins and penalties name anybody.</summary>
internal static class RandomClusters
{
    private const int Gone = 3;

    /// <summary>Anything goes.</summary>
    public static Arbitrary<PlanningInput> Any { get; } = Seeds(seed => Cluster(new Choices(seed))).ToArbitrary();

    /// <summary>Stable shards without pins or penalties, owned or not, on active instances of equal capacity.</summary>
    public static Arbitrary<PlanningInput> Plain { get; } =
        Seeds(seed => PlainCluster(new Choices(seed), 8, 80)).ToArbitrary();

    /// <summary>As <see cref="Plain"/>, some draining, and small enough to try every assignment.</summary>
    public static Arbitrary<PlanningInput> Tiny { get; } = Seeds(seed => TinyCluster(new Choices(seed))).ToArbitrary();

    public static PlanningInput Shuffled(PlanningInput input, int seed)
    {
        var choices = new Random(seed);
        var (instances, shards) = (input.Instances.ToArray(), input.Shards.ToArray());
        choices.Shuffle(instances);
        choices.Shuffle(shards);
        return input with { Instances = [.. instances], Shards = [.. shards] };
    }

    private static Gen<PlanningInput> Seeds(Func<int, PlanningInput> build) =>
        Gen.Choose(0, int.MaxValue - 1).Select(build);

    private static PlanningInput Cluster(Choices choices)
    {
        var count = choices.Below(9);
        var sick = choices.OneIn(6) ? 1 : choices.OneIn(2) ? 4 : int.MaxValue;
        var instances = Enumerable.Range(0, count).Select(number => Clusters.Instance(
            number,
            choices.OneIn(12) ? 0 : choices.OneIn(2) ? 1 : 1 + choices.Below(40) / 7.0,
            $"zone-{choices.Below(3)}",
            choices.OneIn(5) ? InstanceStatus.Draining : choices.OneIn(6) ? InstanceStatus.Cordoned : InstanceStatus.Active) with
        {
            Takes = Health(choices, sick),
            Gives = Health(choices, sick),
        });
        var busy = choices.OneIn(2) ? 1 + choices.Below(1000) : 0;
        var shards = Enumerable.Range(0, choices.Below(60)).Select(number => RandomShard(choices, number, count) with
        {
            Demand = new ShardDemand(busy * choices.Below(100), busy > 500 ? choices.Below(10) : 0),
            MovedOfLate = busy > 0 && choices.OneIn(8),
        });
        return Clusters.Input([.. instances], [.. shards], new PlannerPolicy
        {
            Strategy = (PlacementStrategy)choices.Below(3),
            Standbys = choices.Below(3),
            MaxMovesInFlight = 1 + choices.Below(12),
            MaxMovesPerInstance = 1 + choices.Below(5),
            VirtualNodes = 1 + choices.Below(20),
        });
    }

    private static HealthState Health(Choices choices, int oneIn) =>
        !choices.OneIn(oneIn) ? HealthState.Well : choices.OneIn(3) ? HealthState.OnTrial : HealthState.Suspended;

    private static PlanningShard RandomShard(Choices choices, int number, int count)
    {
        var owner = choices.OneIn(6) ? (SessionRef?)null : Anybody(choices, count);
        var phase = choices.OneIn(3) ? (ShardPhase)choices.Below(5) : ShardPhase.Stable;
        var moving = phase is ShardPhase.Preparing or ShardPhase.Yielding;
        var next = moving ? Anybody(choices, count) : (SessionRef?)null;
        if (moving && (owner is null || next == owner)) (phase, next) = (ShardPhase.Stable, null);
        if (owner is null && phase == ShardPhase.Activating) phase = ShardPhase.Stable;
        return Clusters.Shard(number, owner, next, phase, choices.OneIn(8) ? Anybody(choices, count).Instance : null) with
        {
            Standbys = [.. Some(choices, count).Where(session => session != owner && session != next)],
            Former = phase == ShardPhase.Activating && choices.OneIn(2) ? Anybody(choices, count) : null,
            IsFailing = phase is ShardPhase.Activating or ShardPhase.Stable && owner is not null && choices.OneIn(4),
            Rests = choices.OneIn(9),
            Penalised = choices.OneIn(5) ? [.. Some(choices, count).Select(session => session.Instance)] : [],
        };
    }

    private static IEnumerable<SessionRef> Some(Choices choices, int count) =>
        Enumerable.Range(0, choices.Below(3)).Select(_ => Anybody(choices, count)).ToArray().Distinct();

    /// <summary>An instance, or one that is gone; sometimes an earlier session of one that is there.</summary>
    private static SessionRef Anybody(Choices choices, int count)
    {
        var session = Clusters.Session(choices.Below(count + Gone));
        return choices.OneIn(15) ? session with { Session = new(7) } : session;
    }

    private static PlanningInput PlainCluster(Choices choices, int maxInstances, int maxShards)
    {
        var count = 1 + choices.Below(maxInstances);
        var skew = 1 + choices.Below(count + 2);
        var shards = Enumerable.Range(0, choices.Below(maxShards)).Select(number =>
            Clusters.Shard(number, choices.OneIn(5) ? null : Clusters.Session(choices.Below(skew))));
        return Clusters.Input(Clusters.Instances(count), [.. shards]);
    }

    private static PlanningInput TinyCluster(Choices choices)
    {
        var plain = PlainCluster(choices, 4, 7);
        return plain with
        {
            Instances = [.. plain.Instances.Select(instance =>
                choices.OneIn(4) ? instance with { Status = InstanceStatus.Draining } : instance)],
        };
    }

    private sealed class Choices(int seed)
    {
        private readonly Random random = new(seed);

        public int Below(int limit) => random.Next(limit);

        public bool OneIn(int chances) => random.Next(chances) == 0;
    }
}
