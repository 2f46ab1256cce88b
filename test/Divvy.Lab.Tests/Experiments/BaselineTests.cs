using Divvy.Lab.Experiments;
using Divvy.Lab.Failover.Stages;
using Divvy.Lab.Measurement;

namespace Divvy.Lab.Tests.Experiments;

public sealed class BaselineTests
{
    [Theory]
    [InlineData(0, 2_000)]
    [InlineData(0.02, 2_000)]
    [InlineData(0.4, 400)]
    [InlineData(1.9, 200)]
    public void SustainedPerSecond_AfterATrial_LeavesRoomWithinItsRange(double processors, int expected) =>
        new Baseline(200, 5, new ProcessorUse(processors, 0, 2, 2)).SustainedPerSecond.ShouldBe(expected);

    [Theory]
    [InlineData(5, 0.8, 0.1, 2, 2, null)]
    [InlineData(5, 0.8, 20, 32, 32, null)]
    [InlineData(5, 0.8, 1, 2, 2, "other programs used 1.0 of 2 processors")]
    [InlineData(5, 1.8, 0, 32, 2, "a load of 500 per second alone takes 90% of the processors")]
    [InlineData(300, 0.8, 0, 2, 2, "requests take 300 ms although nothing is disturbed")]
    public void Overload_OfAnUndisturbedPhase_NamesItsCause(
        double roundTripMs, double lab, double others, int ofMachine, int allowed, string? expected) =>
        new Baseline(500, roundTripMs, new ProcessorUse(lab, others, ofMachine, allowed)).Overload.ShouldBe(expected);

    [Theory]
    [InlineData(1, 114)]
    [InlineData(5, 370)]
    [InlineData(90, 1_050)]
    public void HandoffLimit_OnASlowerMachine_GrowsByAtMostASecond(double roundTripMs, double expected) =>
        new Baseline(500, roundTripMs, default).HandoffLimitMs(50).ShouldBe(expected);

    [Theory]
    [InlineData(5, 5, 6)]
    [InlineData(5, 300, 300, 5)]
    [InlineData(500, 300, 400, 500, 5)]
    public async Task MeasureAsync_Overloaded_IsRepeatedUpToTwice(int expectedMs, params int[] roundTripsMs)
    {
        var results = new Queue<int>(roundTripsMs);

        var baseline = await Baseline.MeasureAsync(() => Task.FromResult(new Baseline(500, results.Dequeue(), new(0, 0, 2, 2))));

        baseline.RoundTripMs.ShouldBe(expectedMs);
    }

    [Fact]
    public void ParseTree_Processes_CountsDescendantsAndThoseThatHaveExited()
    {
        string[] stats = [Stat(1, 0, 9_000, 0), Stat(10, 1, 100, 50), Stat(11, 10, 200, 0), Stat(12, 11, 400, 0), Stat(20, 1, 9_000, 0)];

        ProcessorTime.ParseTree(10, stats).ShouldBe(TimeSpan.FromSeconds(15));

        static string Stat(int id, int parent, int own, int exited) =>
            $"{id} (a (b) c) S {parent} 1 1 0 -1 7 7 7 7 7 {own} {own} {exited} {exited} 20 0";
    }
}
