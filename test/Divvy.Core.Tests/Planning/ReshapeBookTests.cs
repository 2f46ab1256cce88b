using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Core.Planning;

namespace Divvy.Core.Tests.Planning;

public sealed class ReshapeBookTests
{
    private const int Shards = 8;

    private static readonly ReshapePolicy policy = new() { LeastShards = Shards, MergeAfterMs = 1_000 };

    private readonly ReshapeBook book = new();

    [Fact]
    public void Decide_HotShard_IsSplitWhereHalfOfItsLoadIs()
    {
        var shards = Even(100);
        // The upper half of its range has one part in eight of its load.
        shards[3] = shards[3] with { Demand = new(700, 0), Parts = [25, 25, 25, 12, 4, 3, 3, 3] };

        var split = book.Decide(shards, 3, policy, 0).Splits.ShouldHaveSingleItem();

        split.Shard.ShouldBe(shards[3].Shard);
        split.Boundary.ShouldBe(shards[3].Range.PartStart(2, 8));
        split.Reason.ShouldBe("split: it carried 4.0 x the mean of a shard (700 req/s)");
    }

    [Fact]
    public void Decide_OneKeyHasTheLoad_SplitsNothing()
    {
        var shards = Even(100);
        shards[3] = shards[3] with { Demand = new(700, 0), Parts = [2, 1, 90, 1, 2, 1, 2, 1] };

        book.Decide(shards, 3, policy, 0).Splits.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(15, "hardly anybody asks")]
    [InlineData(250, "less than three times the mean")]
    public void Decide_ShardThatIsNotHot_StaysWhole(int requests, string why)
    {
        var shards = Even(requests < 100 ? 1 : 100);
        shards[3] = shards[3] with { Demand = new(requests, 0), Parts = [50, 50] };

        book.Decide(shards, 3, policy, 0).Splits.ShouldBeEmpty(why);
    }

    [Fact]
    public void Decide_HalvesThatHaveCooled_JoinAtOneInstanceAndAreMergedAfterAWhile()
    {
        var shards = Even(100);
        var (low, high) = shards[3].Range.SplitAt(shards[3].Range.PartStart(1, 2));
        var whole = shards[3];
        shards[3] = whole with { Shard = new("low"), Range = low, Demand = new(50, 0), Parent = whole.Shard };
        shards.Add(shards[3] with { Shard = new("high"), Range = high, Owner = Clusters.Session(1) });

        book.Decide(shards, 3, policy, 0).ShouldBe(Reshapings.None);
        book.IsWaiting.ShouldBeTrue();
        var apart = book.Decide(shards, 3, policy, 1_000);
        apart.Merges.ShouldBeEmpty();
        apart.Joins.Select(join => (join.Key.Value, join.Value)).ShouldBe(
            [("high", Clusters.Session(0).Instance), ("low", Clusters.Session(0).Instance)]);

        shards[^1] = shards[^1] with { Owner = null };
        book.Decide(shards, 3, policy, 1_050).Joins.ShouldBe(apart.Joins, "the pair stays bound while one of them moves");

        shards[^1] = shards[^1] with { Owner = Clusters.Session(0) };
        var merge = book.Decide(shards, 3, policy, 1_100).Merges.ShouldHaveSingleItem();
        (merge.Low.Value, merge.High.Value).ShouldBe(("low", "high"));
    }

    [Fact]
    public void Decide_HeatInBetween_BeginsToCountAnew()
    {
        var shards = Even(100);
        var (low, high) = shards[0].Range.SplitAt(shards[0].Range.PartStart(1, 2));
        shards.Add(shards[0] with { Shard = new("high"), Range = high });
        shards[0] = shards[0] with { Range = low, Demand = new(10, 0) };
        var hot = new List<RangedShard>(shards);
        hot[0] = hot[0] with { Demand = new(500, 0) };

        book.Decide(shards, 3, policy, 0);
        book.Decide(hot, 3, policy, 900);
        book.Decide(shards, 3, policy, 1_000).Merges.ShouldBeEmpty();
        book.Decide(shards, 3, policy, 2_000).Merges.ShouldHaveSingleItem();
    }

    [Fact]
    public void Decide_ColdShardsOfTheFirstLayout_StayAsTheyAre()
    {
        book.Decide(Even(0), 3, policy, 0);

        book.Decide(Even(0), 3, policy, 10_000).ShouldBe(Reshapings.None);
    }

    [Fact]
    public void Decide_SplitAtZero_DoesNothing()
    {
        var shards = Even(100);
        shards[3] = shards[3] with { Demand = new(5_000, 0), Parts = [50, 50] };

        book.Decide(shards, 3, policy with { SplitAt = 0 }, 0).ShouldBe(Reshapings.None);
    }

    private static List<RangedShard> Even(double requests) =>
    [
        .. Enumerable.Range(0, Shards).Select(i => new RangedShard(
            new ShardId($"{i}"), HashRange.Equal(i, Shards), Clusters.Session(0), new ShardDemand(requests, 0), [], null,
            IsPinned: false)),
    ];
}
