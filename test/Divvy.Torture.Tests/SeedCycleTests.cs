using Divvy.Soak;

namespace Divvy.Torture.Tests;

public sealed class SeedCycleTests
{
    [Fact]
    public void Next_InBothComparedPeriods_GivesTheSameSeeds()
    {
        var cycle = new SeedCycle(7);

        var seeds = Enumerable.Range(0, 120).Select(minute => cycle.Next(TimeSpan.FromMinutes(minute))).ToList();

        seeds[..50].ShouldBe(Enumerable.Range(7, 50).Select(seed => (ulong)seed));
        seeds[100..120].ShouldBe(seeds[50..70]);
    }
}
