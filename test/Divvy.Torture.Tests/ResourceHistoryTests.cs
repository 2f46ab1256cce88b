using Divvy.Soak;

namespace Divvy.Torture.Tests;

public sealed class ResourceHistoryTests
{
    [Fact]
    public void Growth_InTheSecondHour_Fails_AndAWarmUpOrASpikeDoesNot() =>
        Record(minutes: 120, processLeak: 1).FindGrowth().ShouldBe(["FAILED: memory: 460 after the first hour, and 510 at the end."]);

    [Fact]
    public void Values_ThatFollowAGrowingLoad_Pass() => Record(minutes: 120).FindGrowth().ShouldBeEmpty();

    [Fact]
    public void Values_ThatOutliveARest_FailBeyondATenthOfTheirLevelUnderLoad()
    {
        Record(minutes: 120, valueLeak: 1).FindGrowth().ShouldBeEmpty();
        Record(minutes: 120, valueLeak: 2).FindGrowth()
            .ShouldBe(["FAILED: stored values at rest: 120 after the first hour, and 240 at the end. Under load: 720."]);
    }

    [Theory]
    [InlineData(120, "60 120")]
    [InlineData(200, "60 200")]
    [InlineData(119, "")]
    public void Rests_FollowTheFirstHourAndTheEnd_OfALongRun(int minutes, string expected)
    {
        var rows = Record(minutes).ToString().Split('\n').Where(row => row.Contains("rest at"));

        string.Join(' ', rows.Select(row => row.Split(' ', StringSplitOptions.RemoveEmptyEntries)[2])).ShouldBe(expected);
    }

    [Theory]
    [InlineData(ResourceHistory.Files, 352, 336)]
    [InlineData(ResourceHistory.LogEntries, 12_001, 12_000)]
    public void FilesAndLogs_AboveTheirLimits_FailInARunOfAnyLength(string name, int size, int limit)
    {
        var history = new ResourceHistory();

        history.Add(TimeSpan.Zero, new Dictionary<string, double> { [name] = size });

        history.FindGrowth().ShouldBe([$"FAILED: {name}: {size}, which is above the limit of {limit}."]);
    }

    [Fact]
    public void ShortRun_SaysThatItIsNotJudged()
    {
        var history = Record(minutes: 30, processLeak: 10);

        history.FindGrowth().ShouldBeEmpty();
        history.ToString().ShouldEndWith("Growth is judged only in a run of two hours.");
    }

    /// <summary>The leaks are amounts in each minute.</summary>
    private static ResourceHistory Record(int minutes, int processLeak = 0, int valueLeak = 0)
    {
        var history = new ResourceHistory();
        for (var minute = 0; minute <= minutes; minute++)
        {
            var at = TimeSpan.FromMinutes(minute);
            history.Add(at, Measure(minute, load: 10 * minute));
            if (history.IsRestDue(at, TimeSpan.FromMinutes(minutes)))
                history.AddRest(at, Measure(minute, load: 0));
        }

        return history;

        Dictionary<string, double> Measure(int minute, int load) => new()
        {
            ["memory"] = 400 + (processLeak * minute),
            ["warm-up"] = Math.Min(60, minute),
            ["spike"] = minute == minutes ? 900 : 100,
            [ResourceHistory.Files] = 48 + minute,
            [ResourceHistory.LogEntries] = 10 * minute,
            [ResourceHistory.Store] = load,
            [ResourceHistory.Values] = load + (valueLeak * minute),
        };
    }
}
