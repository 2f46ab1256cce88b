using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Core.Planning;

namespace Divvy.Core.Tests.Planning;

public sealed class GrowthPolicyTests
{
    [Theory]
    [InlineData(1.01, 20, 200)]
    [InlineData(1.01, 1, 997)]
    [InlineData(1.01, 3, 21, 2100)]
    [InlineData(1.11, 20, 210)]
    [InlineData(2.01, 20, 21)]
    [InlineData(2.01, 20, 30, 47, 60, 500)]
    public void Decide_UntilNothingIsLeft_ReachesEachTargetWithEvenRanges(double ratio, params int[] counts)
    {
        var shards = Initial(counts[0]);
        foreach (var target in counts[1..])
        {
            Grow(shards, target);
            shards.Count.ShouldBe(target);
        }

        ((double)shards.Max(one => one.Range.Width) / (double)shards.Min(one => one.Range.Width)).ShouldBeLessThan(ratio);
    }

    [Theory]
    [InlineData(64, 3, 0, 6)]
    [InlineData(64, 3, 2, 4)]
    [InlineData(5, 16, 2, 3)]
    [InlineData(5, 16, 9, 0)]
    public void Decide_BesideMoves_KeepsToTheBudget(int total, int perInstance, int moving, int expected)
    {
        var budget = new PlannerPolicy { MaxMovesInFlight = total, MaxMovesPerInstance = perInstance };

        GrowthPolicy.Decide(Initial(20), 200, budget, [.. Enumerable.Repeat(Owner(0), moving)]).Count.ShouldBe(expected);
    }

    [Fact]
    public void Merges_AfterGrowth_UndoOnlyLaterSplits()
    {
        var shards = Initial(2);
        Grow(shards, 10);
        var policy = new ReshapePolicy { LeastShards = 2, GrowsTo = 10, MergeAfterMs = 0 };
        new ReshapeBook().Decide(shards, 2, policy, 0).Merges.ShouldBeEmpty();

        Split(shards, new(shards[0].Shard, shards[0].Range.PartStart(1, 2), "hot"));

        new ReshapeBook().Decide(shards, 2, policy, 0).Merges.ShouldHaveSingleItem().Low.ShouldBe(shards[^2].Shard);
    }

    private static SessionRef Owner(int number) => new(new InstanceId($"i{number}"), new SessionId(number + 1));

    private static List<RangedShard> Initial(int count) =>
        [.. FixedLayout.Shards(count).Select((one, i) => new RangedShard(one.Shard, one.Range, Owner(i % 2), default, [], null, false))];

    private static void Grow(List<RangedShard> shards, int target)
    {
        while (GrowthPolicy.Decide(shards, target, new PlannerPolicy(), []) is [_, ..] splits)
            splits.ToList().ForEach(split => Split(shards, split));
    }

    private static void Split(List<RangedShard> shards, PlannedSplit split)
    {
        var parent = shards.Single(one => one.Shard == split.Shard);
        var (low, high) = parent.Range.SplitAt(split.Boundary);
        shards.Remove(parent);
        shards.AddRange(new[] { low, high }.Select(range => parent with { Shard = new($"{range}"), Range = range, Parent = parent.Shard }));
    }
}
