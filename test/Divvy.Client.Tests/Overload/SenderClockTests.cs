using Divvy.Client.Overload;

namespace Divvy.Client.Tests.Overload;

public sealed class SenderClockTests
{
    [Fact]
    public void AgeMs_ReadAfterAStop_IsMostOfIt()
    {
        var clock = new SenderClock();
        clock.AgeMs(500).ShouldBe(0);
        clock.Heard(uint.MaxValue - 399, 1_000);
        clock.Heard(400, 21_000);
        clock.AgeMs(21_000).ShouldBe(19_100);
    }

    [Fact]
    public void AgeMs_AnyOriginDriftAndDelays_IsNeverAboveTheTruth()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var (dice, clock) = (new Random(seed), new SenderClock());
            var (origin, rate) = (dice.NextInt64(uint.MaxValue), 0.9 + (0.2 * dice.NextDouble()));
            for (long sentMs = 0, readMs = 0; sentMs < 1_000_000; sentMs += dice.Next(10_000))
            {
                readMs = Math.Max(readMs, sentMs + dice.Next(dice.Next(20_000)));
                clock.Heard((uint)(origin + (long)(sentMs * rate)), readMs);
                clock.AgeMs(readMs).ShouldBeLessThanOrEqualTo(readMs - sentMs + 1, $"seed {seed}");
            }
        }
    }
}
