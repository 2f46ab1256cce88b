using Divvy.Soak;

namespace Divvy.Torture.Tests;

public sealed class ResourceHistoryTests
{
    [Fact]
    public void Growth_InTheSecondHour_Fails_AndAWarmUpOrASpikeDoesNot() =>
        Record(minutes: 120).FindGrowth().ShouldBe(["FAILED: leak: 460 after the first hour, and 510 at the end."]);

    [Fact]
    public void Files_AboveTheirLimit_FailInARunOfAnyLength()
    {
        var history = new ResourceHistory();

        history.Add(TimeSpan.Zero, new Dictionary<string, double> { [ResourceHistory.Files] = 352 });

        history.FindGrowth().ShouldBe(["FAILED: files, MB: 352, which is above the limit of 336."]);
    }

    [Fact]
    public void ShortRun_SaysThatItIsNotJudged()
    {
        var history = Record(minutes: 30);

        history.FindGrowth().ShouldBeEmpty();
        history.ToString().ShouldEndWith("Growth is judged only in a run of two hours.");
    }

    private static ResourceHistory Record(int minutes)
    {
        var history = new ResourceHistory();
        for (var minute = 0; minute <= minutes; minute++)
        {
            history.Add(TimeSpan.FromMinutes(minute), new Dictionary<string, double>
            {
                ["leak"] = 400 + minute,
                ["warm-up"] = Math.Min(60, minute),
                [ResourceHistory.Files] = 48 + minute,
                ["spike"] = minute == minutes ? 900 : 100,
            });
        }

        return history;
    }
}
