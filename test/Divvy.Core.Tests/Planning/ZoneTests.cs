using System.Collections.Immutable;
using Divvy.Core.Assignment;
using Divvy.Core.Planning;
using FsCheck;
using FsCheck.Fluent;
using static Divvy.Core.Tests.Planning.Clusters;

namespace Divvy.Core.Tests.Planning;

/// <summary>In the cases, each letter is an instance in the zone of that name, and a dot is one without a zone.</summary>
public sealed class ZoneTests
{
    [Theory]
    [InlineData("aabbcc", 3, "1 0 1 0 1 0")]
    [InlineData("aabbcc", 20, "4 3 4 3 3 3")]
    [InlineData("aabbc", 60, "12 12 12 12 12")]
    [InlineData("aaabc", 60, "10 10 10 15 15")]
    [InlineData("aab", 60, "15 15 30")]
    [InlineData("aaaaaaaaab", 180, "17 17 17 17 17 17 17 17 17 27")]
    [InlineData("aaa", 60, "20 20 20")]
    [InlineData("aaab.", 60, "12 12 12 12 12")]
    public void Plan_FirstOwners_AreSpreadOverZones(string zones, int shards, string counts)
    {
        var input = Input(InZones(zones), [.. Enumerable.Range(0, shards).Select(number => Shard(number))]);

        string.Join(' ', Counts(Carry(input, CheckedPlan(input)))).ShouldBe(counts);
    }

    [Fact]
    public void Plan_AllShardsInOneZone_MovesOnlyTheSurplus()
    {
        var input = Input(InZones("aaabbbccc"), Owned(1, 1, 1));

        Counts(Carry(input, CheckedPlan(input))).ShouldBe([1, 0, 0, 1, 0, 0, 1, 0, 0]);
    }

    [Fact]
    public void Plan_InstanceThatTakesNothing_DoesNotCountForItsZone()
    {
        var input = Input([.. InZones("aab"), Instance(3, zone: "b", status: InstanceStatus.Draining), Instance(4, 0)], Owned(3, 3, 3, 3));

        Counts(Carry(input, CheckedPlan(input))).ShouldBe([3, 3, 6, 0, 0]);
    }

    [Fact]
    public void Plan_UnevenLoads_FollowTheZonesShares()
    {
        var shards = Owned(20, 20, 20).Select((shard, number) => shard with { Demand = new(number % 4 == 0 ? 900 : 100, 0) });
        var input = Input(InZones("aab"), [.. shards]);

        var after = Carry(input, CheckedPlan(input)).Shards;

        (after.Where(shard => shard.Owner == Session(2)).Sum(shard => shard.Demand.Requests) / 18_000).ShouldBe(0.5, 0.06);
    }

    [Theory]
    [InlineData(PlacementStrategy.Rendezvous)]
    [InlineData(PlacementStrategy.ConsistentHashBounded)]
    public void Plan_HashedStrategies_IgnoreZones(PlacementStrategy strategy)
    {
        var input = Input(InZones("aaab"), Owned(100), Unbounded with { Strategy = strategy });
        var plain = input with { Instances = Instances(4) };

        Counts(Carry(input, CheckedPlan(input))).ShouldBe(Counts(Carry(plain, CheckedPlan(plain))));
    }

    [Fact]
    public void Check_MoveIntoACrowdedZone_IsAViolation()
    {
        var input = Input(InZones("aab"), Owned(15, 15, 30));
        var byCapacity = Planner.Plan(input with { Instances = Instances(3) }).Plan;

        PlanChecker.Check(input, byCapacity).Select(violation => violation.Kind).Distinct()
            .ShouldBe([PlanViolationKind.BalanceNotBetter]);
    }

    [Fact]
    public void Plan_AnyZonesAndBudget_ComesToRestWithEachZoneAtItsShare() =>
        Prop.ForAll(RandomClusters.Plain, Gen.Choose(0, 100_000).ToArbitrary(), (plain, seed) =>
        {
            var dice = new Random(seed);
            var state = plain with
            {
                Instances = [.. plain.Instances.Select(instance => instance with { Zone = $"{dice.Next(3)}" })],
                Policy = new() { MaxMovesInFlight = 1 + dice.Next(9), MaxMovesPerInstance = 1 + dice.Next(4) },
            };
            for (var round = 0; CheckedPlan(state) is var plan && !(plan.IsEmpty && IsStill(state)); round++)
            {
                state = Finish(Begin(state, plan), _ => dice.Next(2) == 0);
                round.ShouldBeLessThan(2000);
            }

            var (total, count) = ((double)state.Shards.Length, state.Instances.Length);
            var zones = state.Instances.Zip(Counts(state)).GroupBy(one => one.First.Zone, one => one.Second).ToList();
            foreach (var zone in zones)
            {
                (zone.Max() - zone.Min()).ShouldBeLessThanOrEqualTo(1);
                ((double)zone.Max()).ShouldBeLessThan((1.5 * total / count) + 1);
                var others = count - zone.Count();
                if (others > 0 && others < zone.Count())
                    ((double)zone.Sum()).ShouldBe(total * Math.Max(0.5, 1 - (1.5 * others / count)), zone.Count());
                else if (zones.TrueForAll(one => 2 * one.Count() <= count))
                    Math.Abs(zone.Sum() - (total * zone.Count() / count)).ShouldBeLessThan(1);
            }
        }).Check(Config.QuickThrowOnFailure.WithMaxTest(500));

    [Fact]
    public void Plan_OneZoneOrSomeWithout_PlacesOwnersAsWithoutZones() =>
        Prop.ForAll(RandomClusters.Plain, input =>
        {
            var expected = Carry(input, CheckedPlan(input)).Shards.Select(shard => shard.Owner).ToList();
            foreach (var zones in new[] { "aaaaaaaa", ".abcaaaa" })
            {
                var zoned = input with { Instances = InZones(zones[..input.Instances.Length]) };
                Carry(zoned, CheckedPlan(zoned)).Shards.Select(shard => shard.Owner).ShouldBe(expected);
            }
        }).QuickCheckThrowOnFailure();

    private static bool IsStill(PlanningInput input) => input.Shards.All(shard => shard.Phase == ShardPhase.Stable);

    private static AssignmentPlan CheckedPlan(PlanningInput input)
    {
        var plan = Planner.Plan(input).Plan;
        PlanChecker.Check(input, plan).ShouldBeEmpty();
        return plan;
    }

    private static ImmutableArray<PlanningInstance> InZones(string zones) =>
        [.. zones.Select((zone, number) => Instance(number, zone: zone == '.' ? "" : $"{zone}"))];
}
