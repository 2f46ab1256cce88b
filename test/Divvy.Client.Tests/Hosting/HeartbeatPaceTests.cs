using Divvy.Client.Hosting;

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

    [Theory]
    [InlineData(1_010, false)]
    [InlineData(2_000, true)]
    [InlineData(60_000, false)]
    public void IsStrained_AfterAnotherPauseSoon_ForAWhile(long againMs, bool expected)
    {
        var pace = new HeartbeatPace();
        pace.NoteDelay(400, ttlMs: 6_000, nowMs: 1_000);
        pace.NoteDelay(400, ttlMs: 6_000, againMs);
        pace.IsStrained(againMs).ShouldBe(expected);
        pace.IsStrained(againMs + 18_000).ShouldBeFalse();
    }
}
