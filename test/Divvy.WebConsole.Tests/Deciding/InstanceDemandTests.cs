using Divvy.Coordination.Safety;
using Divvy.Core.Planning;

namespace Divvy.WebConsole.Tests.Deciding;

public sealed class InstanceDemandTests
{
    [Theory]
    [InlineData(new double[] { }, 1)]
    [InlineData(new double[] { 10, 20, 30, 40 }, 1)]
    [InlineData(new double[] { 10, 20, 30, 41 }, 2)]
    [InlineData(new double[] { 5000, 10, 10 }, 2)]
    [InlineData(new double[] { 60, 60, 60 }, 3)]
    [InlineData(new[] { double.NaN, -500, double.PositiveInfinity, 10 }, 2)]
    public void ForLoad_AShardUsesAtMostOneInstance(double[] requests, int expected) =>
        InstanceDemand.ForLoad(requests.Select(rate => new ShardDemand(rate, 99)), new(100, 0)).ShouldBe(expected);

    [Fact]
    public void ForLoad_WithBothTargets_CountsWhatEachShardNeedsMoreOf() =>
        InstanceDemand.ForLoad([new(50, 0), new(50, 0), new(0, 4)], new(100, 8)).ShouldBe(2);

    [Theory]
    [InlineData(1, 0, false, 2)]
    [InlineData(1, 0, true, 3)]
    [InlineData(6, 1, false, 7)]
    [InlineData(6, 2, false, 12)]
    [InlineData(6, 3, false, 9)]
    [InlineData(5, 3, false, 8)]
    public void Needed_HasRoomForTheLargestZone(int forLoad, int zones, bool areNodes, int expected) =>
        InstanceDemand.Needed(forLoad, zones, areNodes).ShouldBe(expected);
}
