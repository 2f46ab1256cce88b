using Divvy.Core.HotKeys;
using Divvy.Core.Keys;

namespace Divvy.Core.Tests.HotKeys;

public sealed class HotKeyJudgeTests
{
    private const string Celebrity = "celebrity";
    private readonly HotKeyJudge judge = new(new HotKeyPolicy());
    private long nowMs;

    [Fact]
    public void Step_ACelebrity_IsHotFromTheSecondStep()
    {
        Step(100, [107, 8, 7, 8]).ShouldBeEmpty();
        var hot = Step(100, [107, 8, 7, 8]).ShouldHaveSingleItem();
        (hot.Key, hot.Shard, hot.PerSecond).ShouldBe((Celebrity, "0", 100));
        hot.Share.ShouldBe(0.935, 0.001);
        hot.Reason.ShouldBe("93 % of shard 0's requests (100 of 107 a second), which gets 3.3 times the mean");
    }

    [Fact]
    public void Step_AShardMeasuredBelowItsKey_IsSaidToHaveAsMuch() =>
        Steps(112, [105, 8, 7, 8]).ShouldHaveSingleItem().Reason.ShouldStartWith("100 % of shard 0's requests (112 of 112 a second)");

    [Fact]
    public void Step_OnceInARow_IsNotHot()
    {
        for (var i = 0; i < 5; i++)
        {
            Step(100, [107, 8, 7, 8]).ShouldBeEmpty();
            Step(1, [8, 8, 7, 8]).ShouldBeEmpty();
        }
    }

    /// <summary>What made the seed of this idea call keys hot on the quietest shards.</summary>
    [Fact]
    public void Step_ALargeShareOfAQuietShard_IsNotHot() => Steps(14, [20, 40, 40, 40]).ShouldBeEmpty();

    [Fact]
    public void Step_AHotKeyOnEachShard_IsHotWhereTheShardIsBusy()
    {
        Steps(90, [100, 100, 100, 100]).ShouldBeEmpty("nobody is above the mean, and how much they bear is not known");
        Steps(90, [100, 100, 100, 100], capacity: 150).ShouldHaveSingleItem().Reason.ShouldEndWith("60 % of its capacity");
    }

    [Fact]
    public void Step_AKeyThatTheShardHardlyNotices_IsNotHot()
    {
        Steps(100, [107, 8, 7, 8], capacity: 10_000).ShouldBeEmpty();
        Steps(5, [6, 1, 1, 1]).ShouldBeEmpty();
    }

    [Fact]
    public void Step_ThreeOfFour_SaysNothingYet() => Steps(0.3, [0.4, 0, 0, 0], new HotKeyPolicy { PerSecond = 0.1, Share = 0.5 })
        .ShouldBeEmpty("the true share of 3 among 4 may well be below a half");

    [Fact]
    public void Step_ThatCools_StaysHotAboveHalfOfTheLimitsAndForTheHoldTime()
    {
        Steps(100, [107, 8, 7, 8]).ShouldNotBeEmpty();
        for (var i = 0; i < 100; i++) Step(6, [107, 8, 7, 8]).ShouldNotBeEmpty("6 % and 6 a second are above half of 10");
        for (var i = 0; i < 39; i++) Step(4, [107, 8, 7, 8]).ShouldNotBeEmpty($"{i * 250} ms are no hold time");
        Step(4, [107, 8, 7, 8]).ShouldBeEmpty();
    }

    [Fact]
    public void Step_ThatIsNotReportedAnyMore_LeavesAfterTheHoldTime()
    {
        Steps(100, [107, 8, 7, 8]).ShouldNotBeEmpty();
        var held = judge.Step(nowMs += 9_999, KeyReport.Empty, Shards([1, 1, 1, 1], 0)).ShouldHaveSingleItem();
        held.PerSecond.ShouldBe(0);
        held.Reason.ShouldStartWith("93 % of shard 0's requests", customMessage: "that is why it is still cached");
        judge.Step(nowMs += 1, KeyReport.Empty, Shards([1, 1, 1, 1], 0)).ShouldBeEmpty();
    }

    [Fact]
    public void Step_AShardThatIsAlone_NeedsNoOthersToCompareWith() => Steps(100, [107]).ShouldHaveSingleItem();

    [Fact]
    public void New_PolicyOutOfRange_NamesEach()
    {
        var policy = new HotKeyPolicy { Share = 30, PerSecond = double.NaN, StepsToEnter = 0 };
        var message = Should.Throw<ArgumentException>(() => new HotKeyJudge(policy)).Message;
        message.ShouldContain("Share: 30 is not above 0 and below 1.");
        message.ShouldContain("PerSecond: NaN");
        message.ShouldContain("StepsToEnter: 0");
    }

    private IReadOnlyList<HotKeyVerdict> Step(double perSecond, double[] shards) =>
        judge.Step(nowMs += 250, Report(perSecond), Shards(shards, 0));

    private static IReadOnlyList<HotKeyVerdict> Steps(double perSecond, double[] shards, HotKeyPolicy policy) =>
        Steps(new HotKeyJudge(policy), perSecond, shards, 0);

    private IReadOnlyList<HotKeyVerdict> Steps(double perSecond, double[] shards, double capacity = 0) =>
        Steps(judge, perSecond, shards, capacity);

    private static IReadOnlyList<HotKeyVerdict> Steps(HotKeyJudge judge, double perSecond, double[] shards, double capacity)
    {
        judge.Step(0, Report(perSecond), Shards(shards, capacity));
        return judge.Step(0, Report(perSecond), Shards(shards, capacity));
    }

    /// <summary>The celebrity is on the first shard, whatever its hash.</summary>
    private static KeyReport Report(double perSecond) =>
        new(10, 1, 0, [new KeyCount(Celebrity, 1, (long)(perSecond * 10), 0, 0)]);

    private static ShardDemand[] Shards(double[] perSecond, double capacity) =>
    [
        .. perSecond.Select((rate, n) =>
        {
            var range = HashRange.Equal(n, perSecond.Length);
            return new ShardDemand($"{n}", range.Start, range.End, rate, capacity);
        }),
    ];
}
