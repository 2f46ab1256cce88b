using Divvy.Store.Replication;

namespace Divvy.Store.Tests.Replication;

public sealed class StallDetectorTests
{
    /// <summary>Ticks are 100 ms, the election timeout is 1 s.</summary>
    [Theory]
    [InlineData(29, int.MaxValue, 29, false, false, false)]
    [InlineData(30, int.MaxValue, 30, true, true, false)]
    [InlineData(30, int.MaxValue, 9, true, false, false)]
    [InlineData(999, 10, 999, false, false, false)]
    [InlineData(300, int.MaxValue, 0, true, false, true)]
    public void Tick_WithWorkWaiting_TellsSlowFromHung(
        int ticks, int ticksPerSync, int ticksBehind, bool isStalled, bool isLeftBehind, bool isIsolated)
    {
        var detector = new StallDetector(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(1));

        for (var tick = 1; tick <= ticks; tick++)
            detector.Tick(hasWork: true, progress: tick / ticksPerSync, isBehind: tick > ticks - ticksBehind);

        (detector.IsStalled, detector.IsLeftBehind, detector.IsIsolated).ShouldBe((isStalled, isLeftBehind, isIsolated));
        detector.Tick(hasWork: false, progress: ticks / ticksPerSync, isBehind: true);
        detector.IsStalled.ShouldBeFalse();
    }
}
