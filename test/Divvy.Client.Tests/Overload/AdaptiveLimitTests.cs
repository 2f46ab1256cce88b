using Divvy.Client.Overload;

namespace Divvy.Client.Tests.Overload;

/// <summary>A thousand callers in a closed loop, with a deadline of 10 s, before instances of several kinds.</summary>
public sealed class AdaptiveLimitTests
{
    private const int Callers = 1_000;
    private const long DeadlineMs = 10_000;

    private readonly AdaptiveLimit limit = new();
    private readonly PriorityQueue<(long SentMs, int UnderWay), long> underWay = new();
    private long nowMs;

    [Theory]
    [InlineData(5)]
    [InlineData(50)]
    public void Note_OneWorker_KeepsItsQueueNearThePatience(int workMs)
    {
        Run(60, others => (others + 1) * workMs);
        ((long)limit.Value * workMs).ShouldBeInRange(500, 2_000);
    }

    [Fact]
    public void Note_QueueHasGone_LiftsTheLimit()
    {
        Run(60, others => (others + 1) * 50);
        Run(2, _ => 20);
        limit.Value.ShouldBeGreaterThan(Callers);
    }

    [Fact]
    public void Note_SlowHoweverFewAreUnderWay_LiftsTheLimitAgain()
    {
        Run(2, _ => 100);
        Run(13, _ => 4_000);
        limit.Value.ShouldBeGreaterThanOrEqualTo(Callers);
    }

    [Fact]
    public void Note_SlowRequestsAmongQuickOnes_CutNothing()
    {
        var dice = new Random(1);
        for (var second = 0; second < 60; second++)
        {
            Run(1, _ => dice.Next(2) == 0 ? 20 : dice.Next(9_000));
            limit.Value.ShouldBe(int.MaxValue);
        }
    }

    [Fact]
    public void Note_NothingIsAnswered_CutsToTheLeastAtOnce()
    {
        limit.Note(0, Callers, isAnswered: false, DeadlineMs / 10, DeadlineMs);
        limit.Value.ShouldBe(AdaptiveLimit.Least);
    }

    private void Run(int seconds, Func<int, long> takesMs)
    {
        for (var endMs = nowMs + (1_000 * seconds); nowMs < endMs;)
        {
            while (underWay.Count < Math.Min(Callers, limit.Value))
                underWay.Enqueue((nowMs, underWay.Count + 1), nowMs + Math.Min(DeadlineMs, takesMs(underWay.Count)));
            underWay.TryDequeue(out var sent, out nowMs);
            limit.Note(sent.SentMs, sent.UnderWay, nowMs - sent.SentMs < DeadlineMs, DeadlineMs / 10, nowMs);
        }
    }
}
