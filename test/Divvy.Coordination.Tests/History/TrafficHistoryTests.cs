using Divvy.Coordination.History.Series;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using static Divvy.Coordination.Tests.History.Reports;

namespace Divvy.Coordination.Tests.History;

public sealed class TrafficHistoryTests
{
    private const long Start = 1_800_000_000;

    private static readonly SeriesKey Game = SeriesKey.Of(Space);

    private readonly TrafficHistory history = new();

    [Fact]
    public void Buckets_AnyDuration_IsOffByAtMostAnEighth()
    {
        for (var microseconds = 16L; microseconds < 60_000_000; microseconds += 1 + (microseconds / 50))
            (1_000 * LatencyBuckets.MillisecondsOf(LatencyBuckets.Of(microseconds))).ShouldBe(microseconds, microseconds * 0.1251);
        (LatencyBuckets.Of(-5), LatencyBuckets.Of(long.MaxValue)).ShouldBe((0, LatencyBuckets.Count - 1));
    }

    [Fact]
    public void Sum_SeveralInstancesInOneSecond_HasThePercentilesOfAllRequests()
    {
        Add(From("a", 0, Of(980, ms: 2)));
        Add(From("b", 0, Of(20, errors: 5, ms: 300)));
        var sum = history.Sum(Game, Start, Start + 1, Start + 1);
        (sum.Rate, sum.Errors, sum.FailedShare).ShouldBe((1_000, 5, 0.005));
        sum.P50Ms!.Value.ShouldBe(2, 0.25);
        sum.P99Ms!.Value.ShouldBe(300, 38);
    }

    [Fact]
    public void Read_SecondsWithoutAReport_AreAGapAndIdleOnesAreZero()
    {
        Add(From("a", 0, Of(7)));
        Add(From("a", 1, Of(0)));
        Add(From("a", 3, Of(9)));
        history.Read(Game, Start, Start + 4, 300, Start + 4)!.Columns.Select(column => column.Rate).ShouldBe([7, 0, null, 9]);
    }

    [Fact]
    public void Add_ALateSample_IsSpreadOverItsSeconds()
    {
        var report = From("a", 2, Of(10, errors: 1));
        report.Samples[0].Seconds = 3;
        Add(report);
        history.Read(Game, Start, Start + 3, 300, Start + 3)!.Columns.Select(column => (column.Requests, column.Errors))
            .ShouldBe([(3, 0), (3, 0), (4, 1)]);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Add_SamplesRepeatedAndReordered_CountOnce(int seed)
    {
        var dice = new Random(seed);
        var arrivals = Enumerable.Range(0, 500).SelectMany(second => Enumerable.Repeat(second, dice.Next(1, 4)))
            .OrderBy(second => second + dice.Next(50));
        foreach (var second in arrivals)
            Add(From("a", second, Of(10)));
        history.Sum(Game, Start, Start + 500, Start + 500).ShouldSatisfyAllConditions(
            sum => sum.Requests.ShouldBe(5_000), sum => sum.Seconds.ShouldBe(500));
    }

    [Fact]
    public void Add_NetworkDelayAcrossASecond_DoesNotMoveTheSample()
    {
        Add(From("a", 0, Of(1)));
        history.Add(From("a", 1, Of(2)), origin: Start + 1, Start + 3).ShouldBe(Start);
        history.Sum(Game, Start + 1, Start + 2, Start + 3).Requests.ShouldBe(2);
    }

    [Fact]
    public void Read_MoreThanADayOfReports_HasAnHourBySecondAndADayByMinute()
    {
        const int Length = TrafficSeries.DaySeconds + 7_200;
        for (var second = 0; second < Length; second++)
            Add(From("a", second, Of(2)));
        const long Now = Start + Length;
        history.Read(Game, Now - 3_600, Now - 3_590, 300, Now)!.ShouldSatisfyAllConditions(
            read => read.Step.ShouldBe(1), read => read.Columns.ShouldAllBe(column => column.Requests == 2));
        history.Read(Game, Now - 86_400, Now - 86_100, 300, Now)!.ShouldSatisfyAllConditions(
            read => read.Step.ShouldBe(60), read => read.Columns.ShouldAllBe(column => column.Rate == 2 && column.Seconds == 60));
        history.Sum(Game, Start, Now, Now).Requests.ShouldBe(2 * TrafficSeries.DaySeconds);
        history.Prune(Now + TrafficSeries.DaySeconds + 1);
        history.Keys().ShouldBeEmpty();
        history.ExportReporters().ShouldBeEmpty();
    }

    [Fact]
    public void Add_MoreShardsThanThereIsRoomFor_KeepsThoseWithFailures()
    {
        Add(From("a", 0, Of(1), Of(1, errors: 1, shard: "failed-first")));
        for (var number = 0; number < 10 * TrafficHistory.MaxShards; number++)
            Add(From("a", 1 + (number / 10), Of(1), Of(1, shard: $"{number}")), reporter: (ulong)(1_000 + (number % 10)));
        Add(From("a", 1_001, Of(1), Of(1, errors: 1, shard: "failed-last")));
        var shards = history.Keys().Where(key => key.Kind == SeriesKind.Shard).Select(key => key.Name).ToList();
        shards.Count.ShouldBe(TrafficHistory.MaxShards);
        shards.ShouldContain("failed-first");
        shards.ShouldContain("failed-last");
        shards.ShouldContain("9999");
    }

    [Fact]
    public void Add_AGatewaysReport_CountsOnlyItsUnansweredRequestsForTheNamespace()
    {
        Add(From("a", 0, Of(90)));
        Add(From("", 0, Of(400, errors: 10, unanswered: 10)));
        history.Sum(Game, Start, Start + 1, Start).ShouldSatisfyAllConditions(
            sum => (sum.Requests, sum.Errors, sum.Unanswered, sum.FailedShare).ShouldBe((90, 0, 10, 0.1)));
        history.Sum(new(Space, SeriesKind.Gateways), Start, Start + 1, Start).FailedShare.ShouldBe(0.025);
    }

    private void Add(TrafficReport report, ulong? reporter = null)
    {
        report.Reporter = reporter ?? report.Reporter;
        history.Add(report, Start, Start + report.Now);
    }
}
