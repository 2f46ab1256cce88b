using Divvy.Client.Hosting.Session;

namespace Divvy.Client.Tests.Hosting;

public sealed class HeartbeatPaceTests
{
    [Theory]
    [InlineData(100, 0, 2_000)]
    [InlineData(400, 0, 500)]
    [InlineData(400, 17_999, 500)]
    [InlineData(400, 18_000, 2_000)]
    public void Interval_AfterADelay_IsShorterForThreeTtls(int delayMs, int nowMs, int expectedMs)
    {
        var pace = new HeartbeatPace();
        pace.NoteDelay(delayMs, ttlMs: 6_000, nowMs: 0);
        pace.Interval(6_000, nowMs).TotalMilliseconds.ShouldBe(expectedMs);
    }
}
