using Divvy.Core.Planning;
using Divvy.TestKit;
using Xunit.Abstractions;

namespace Divvy.Core.Tests.Planning;

/// <summary>Balance where loads are known. What is possible at all is computed in <see cref="Workloads"/>.</summary>
public sealed class LoadPlacementTests(ITestOutputHelper output)
{
    /// <summary>A cluster at rest is left alone below this.</summary>
    private const double Start = 1.2;

    private const double Limit = 1.1;

    /// <summary>What is left beside a shard that is too hot for any instance.</summary>
    private const double Besides = 0.05;

    [Fact]
    [Trait("Category", "Slow")]
    public void Plan_TwoHundredSkewedWorkloads_EndWithinTheToleranceWithFewMoves()
    {
        var inputs = Enumerable.Range(0, 1000).Select(Workloads.Skewed)
            .Where(input => Workloads.Loads(input).Max() > Start).Take(200).ToList();
        inputs.Count.ShouldBe(200);
        var (moves, least, above) = (0, 0, 0);
        foreach (var (number, input) in inputs.Index())
        {
            var (state, made) = Workloads.Settle(input);
            var max = Workloads.Loads(state).Max();
            var possible = Workloads.LeastMaximum(input);
            var bound = Workloads.LeastMoves(input, Limit, Besides);
            output.WriteLine(
                $"{number}: {input.Shards.Length} shards on {input.Instances.Length}, {Workloads.Loads(input).Max():0.00}"
                    + $" -> {max:0.000}, possible {possible:0.000}; {made} moves, at least {bound}");
            moves += made;
            least += bound;
            above += max > Math.Max(Limit, possible + Besides) + 0.001 ? 1 : 0;
        }
        output.WriteLine($"{moves} moves, at least {least}: {(double)moves / least:0.000}; {above} above the limit");
        above.ShouldBe(0);
        ((double)moves / least).ShouldBeLessThanOrEqualTo(1.3);
    }

    [Fact]
    public void Plan_FewShards_NeedsHardlyMoreMovesThanTheBestOfAllAssignments()
    {
        var (moves, fewest, cases, missed) = (0, 0, 0, 0);
        for (var seed = 0; cases < 300; seed++)
        {
            var input = Workloads.Tiny(seed);
            if (Workloads.Loads(input).Max() <= Start || Workloads.FewestMoves(input, Limit, oneWay: false) is not { } best)
                continue;
            cases++;
            if (Workloads.FewestMoves(input, Limit, oneWay: true) is { } simple)
                Workloads.LeastMoves(input, Limit, Besides).ShouldBeLessThanOrEqualTo(simple, $"seed {seed}");
            var (state, made) = Workloads.Settle(input);
            if (Workloads.Loads(state).Max() > Limit + 0.001)
            {
                missed++;
                continue;
            }
            moves += made;
            fewest += best;
        }
        output.WriteLine($"{moves} moves, the fewest are {fewest}: {(double)moves / fewest:0.000}; {missed} of {cases} missed");
        ((double)moves / fewest).ShouldBeLessThanOrEqualTo(1.3);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Plan_LoadsThatWaverByTenPercent_MovesNothing()
    {
        var dice = new Random(1);
        for (var seed = 0; seed < RunLength.Pick(3, 10); seed++)
        {
            var balanced = Workloads.Settle(Workloads.Skewed(seed)).State;
            balanced = balanced with
            {
                Shards = [.. balanced.Shards.Select(shard => shard with { MovedOfLate = false })],
            };
            for (var round = 0; round < 1000; round++)
            {
                var noisy = balanced with
                {
                    Shards = [.. balanced.Shards.Select(shard =>
                        shard with { Demand = shard.Demand * (0.9 + (dice.NextDouble() * 0.2)) })],
                };
                Planner.Plan(noisy).Plan.Changes.ShouldBeEmpty($"seed {seed}, round {round}");
            }
        }
    }

    [Fact]
    public void Plan_HotShard_IsLeftAloneByItsNeighbours()
    {
        var input = Workloads.Of(
            3, (0, 900), (0, 100), (0, 100), (0, 100), (1, 150), (1, 150), (2, 150), (2, 150));

        var result = Planner.Plan(input);

        PlanChecker.Check(input, result.Plan).ShouldBeEmpty();
        result.Plan.Changes.Select(change => change.Shard.Value).Order()
            .ShouldBe(["s000001", "s000002", "s000003"]);
        result.Plan.Changes[0].Reason.ShouldBe("i000 carries 2.0 x the mean: shard s000001 (100 req/s) moves to i001");
    }

    [Fact]
    public void Plan_TwoHeavyShardsThatFitNowhere_AreParted()
    {
        (int, double)[] light = [.. Enumerable.Range(0, 11).Select(s => (1 + (s % 2), 200.0))];

        var (state, moves) = Workloads.Settle(Workloads.Of(3, [(0, 900), (0, 900), .. light]));

        state.Shards[0].Owner.ShouldNotBe(state.Shards[1].Owner);
        Workloads.Loads(state).Max().ShouldBeLessThanOrEqualTo(1.13);
        moves.ShouldBeLessThanOrEqualTo(9);
    }

    [Fact]
    public void Plan_InstanceThatHasJoined_IsGivenItsShare()
    {
        var shards = Enumerable.Range(0, 200).Select(s => (s % 10, 100.0)).ToArray();
        var (state, moves) = Workloads.Settle(Workloads.Of(11, shards));

        Workloads.Loads(state)[10].ShouldBeInRange(0.9, 1.1);
        moves.ShouldBeLessThanOrEqualTo(19);
    }

    [Fact]
    public void Plan_ShardsThatAreAlike_AreCounted()
    {
        var dice = new Random(5);
        var (state, _) = Workloads.Settle(Workloads.Of(
            4, [.. Enumerable.Range(0, 200).Select(s => (s < 103 ? s % 2 : 2 + (s % 2), 10 + (dice.NextDouble() * 4)))]));

        Clusters.Counts(state).ShouldBe([50, 50, 50, 50]);
    }

    [Fact]
    public void Plan_HardlyAnyLoad_CountsShards()
    {
        var input = Workloads.Of(2, (0, 3), (0, 0), (0, 0), (1, 0), (1, 0), (1, 0));

        Planner.Plan(input).Plan.Changes.ShouldBeEmpty();
    }

    [Fact]
    public void Plan_ShardThatMovedOfLate_Stays()
    {
        var input = Workloads.Of(2, (0, 500), (0, 500), (0, 500), (1, 100));
        input = input with { Shards = [.. input.Shards.Select(shard => shard with { MovedOfLate = true })] };

        Planner.Plan(input).Plan.Changes.ShouldBeEmpty();
    }

    [Fact]
    public void Plan_InstanceWithoutShards_GetsThoseThatMovedOfLate()
    {
        var input = Workloads.Of(2, (0, 900), (0, 500), (0, 300), (0, 100));
        input = input with { Shards = [.. input.Shards.Select(shard => shard with { MovedOfLate = true })] };

        Planner.Plan(input).Plan.Changes.ShouldNotBeEmpty();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Plan_InstanceWithOneShard_GetsThoseThatMovedOfLateOnlyIfItIsNew(bool isNew)
    {
        var input = Workloads.Of(2, [(1, 50), .. Enumerable.Range(1, 12).Select(s => (0, 100.0 * s))]);
        input = input with { Shards = [.. input.Shards.Select((shard, s) => shard with { MovedOfLate = s > 0 || isNew })] };

        var (state, moves) = Workloads.Settle(input);

        if (isNew)
            Workloads.Loads(state).Max().ShouldBeLessThanOrEqualTo(Limit);
        else
            moves.ShouldBe(0);
    }

    [Fact]
    public void Plan_ExpensiveRequests_WeighAsMuchAsManyCheapOnes()
    {
        var input = Workloads.Of(2, (0, 1000), (0, 1000), (1, 1000), (1, 1000));
        input = input with
        {
            Shards = [.. input.Shards.Select((shard, s) =>
                shard with { Demand = new ShardDemand(1000, s < 2 ? 20 : 1) })],
        };

        Planner.Plan(input).Plan.Changes.Length.ShouldBe(1);
        Planner.Plan(input with { Policy = input.Policy with { BusyWeight = 0 } }).Plan.Changes.ShouldBeEmpty();
    }

    [Fact]
    public void Plan_FewRequests_KeepsToTheCheckersRules()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var dice = new Random(seed);
            var (instances, steepness) = (2 + dice.Next(6), 1 + (dice.NextDouble() * 6));
            var input = Workloads.Of(instances, [.. Enumerable.Range(0, 20 + dice.Next(200)).Select(
                _ => ((int)(instances * Math.Pow(dice.NextDouble(), 1.3)), 4 * Math.Pow(dice.NextDouble(), steepness)))]);
            input = input with
            {
                Instances = [.. input.Instances.Select(instance => instance with { Capacity = 1 + dice.Next(2) })],
                Shards = [.. input.Shards.Select(shard => shard with
                {
                    Demand = shard.Demand with { Busy = 0.2 * Math.Pow(dice.NextDouble(), 8) },
                })],
            };

            PlanChecker.Check(input, Planner.Plan(input).Plan).ShouldBeEmpty($"seed {seed}");
        }
    }

    /// <summary>Beside a hot shard, the instances that fill a new one carry little more than it will.</summary>
    [Fact]
    public void Plan_NewInstancesBesideHotShards_KeepsToTheCheckersRules()
    {
        for (var seed = 0; seed < RunLength.Pick(4000, 100_000); seed++)
        {
            var dice = new Random(seed);
            var old = 2 + dice.Next(6);
            var instances = old + 1 + dice.Next(2);
            var steepness = dice.NextDouble() * 3;
            var hot = Enumerable.Range(0, dice.Next(3)).Select(_ => (dice.Next(old), 4000 * dice.NextDouble()));
            var onTrial = Enumerable.Range(0, dice.Next(4)).Select(_ => (dice.Next(old, instances), DrawLoad()));
            var others = Enumerable.Range(0, 20 + dice.Next(60)).Select(s => (s % old, DrawLoad()));
            var input = Workloads.Of(instances, [.. hot, .. onTrial, .. others]);
            var capacities = 1 + dice.Next(2);
            var movedPart = dice.GetItems([0, 0.3, 1], 1)[0];
            input = input with
            {
                Instances = [.. input.Instances.Select(instance => instance with { Capacity = 1 + dice.Next(capacities) })],
                Shards = [.. input.Shards.Select(shard => shard with { MovedOfLate = dice.NextDouble() < movedPart })],
            };

            PlanChecker.Check(input, Planner.Plan(input).Plan).ShouldBeEmpty($"seed {seed}");

            double DrawLoad() => 200 * Math.Pow(dice.NextDouble(), steepness);
        }
    }

    [Fact]
    public void Plan_WithStoredBytesAndReportedLoads_KeepsTheRulesAndComesToRest()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var dice = new Random(seed);
            var instances = 2 + dice.Next(6);
            var scales = dice.GetItems([0, 0.3, 5, 500], 3);
            var input = Workloads.Of(instances, [.. Enumerable.Range(0, 20 + dice.Next(100)).Select(s => (s % instances, Draw(0)))]);
            input = input with
            {
                Shards = [.. input.Shards.Select(shard => shard with { Demand = shard.Demand with { StoredMiB = Draw(1), Reported = Draw(2) } })],
            };

            PlanChecker.Check(input, Planner.Plan(input).Plan).ShouldBeEmpty($"seed {seed}");
            for (var cooldown = 0; cooldown < 3; cooldown++)
            {
                input = Workloads.Settle(input).State;
                input = input with { Shards = [.. input.Shards.Select(shard => shard with { MovedOfLate = false })] };
            }

            Planner.Plan(input).Plan.Changes.ShouldBeEmpty($"seed {seed}");

            double Draw(int metric) => scales[metric] * Math.Pow(dice.NextDouble(), 6);
        }
    }

    /// <summary><c>PlannerBench.Loaded</c> measures how long such a plan takes.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void Plan_HundredThousandShardsWithLoads_MovesFewWithinTheRules()
    {
        var dice = new Random(7);
        var input = Workloads.Of(
            1000, [.. Enumerable.Range(0, 100_000).Select(s => (s % 1000, 100 * Math.Pow(dice.NextDouble(), 8)))]);

        var plan = Planner.Plan(input).Plan;

        plan.Changes.Length.ShouldBeInRange(1, 1_000);
        PlanChecker.Check(input, plan).ShouldBeEmpty();
    }
}
