namespace Divvy.Core.Tests.Streams.Changeover;

/// <summary>A fleet of three is changed over one worker at a time, as docs/guides/streams.md says; at several phases of the
/// KCL's timers.</summary>
[Trait("Category", "Slow")]
public sealed class ChangeoverTests
{
    private const int Workers = 3;
    private const double LeaseSeconds = 10;
    private const double PollSeconds = 0.8;

    public static TheoryData<int> Waits => [.. Enumerable.Range(10, 10)];

    [Theory]
    [MemberData(nameof(Waits))]
    public void FromKcl2_OneAtATime_TakesItsShareWithinSeconds(int wait) =>
        From(2, wait).World.Trace.ShouldNotContain(line => line.Contains("asks java"));

    [Theory]
    [MemberData(nameof(Waits))]
    public void FromKcl3_OneAtATime_AsksForItsShare(int wait) =>
        From(3, wait).World.Trace.ShouldContain(line => line.Contains("asks java"));

    [Theory]
    [MemberData(nameof(Waits))]
    public void ToKcl3_OneAtATime_EachGetsTheShareOfTheOneItReplaces(int wait)
    {
        var fleet = Ours();
        for (var number = 0; number < Workers; number++)
        {
            fleet.StartTheirs($"java-{number}", 3);
            fleet.Run(wait);
            fleet.StopOurs($"net-{number}");
            fleet.Run(30);
            fleet.HeldBy($"java-{number}").ShouldBe(MixedFleet.Shards / Workers);
        }

        ShouldBeWhole(fleet, LeaseSeconds);
    }

    [Theory]
    [MemberData(nameof(Waits))]
    public void ToKcl2_OneAtATimeAndTheLastStoppedFirst_LeavesNoLeaseUnread(int wait) => ToTakers(2, wait);

    [Theory]
    [MemberData(nameof(Waits))]
    public void ToKcl3CompatibleWithKcl2_AsToKcl2_LeavesNoLeaseUnread(int wait) => ToTakers(3, wait);

    private static void ToTakers(int version, int wait)
    {
        var fleet = Ours();
        for (var number = 0; number < Workers - 1; number++)
        {
            fleet.StartTheirs($"java-{number}", version, isCompatible: version == 3);
            fleet.Run(wait);
            fleet.StopOurs($"net-{number}");
            fleet.Run(100);
        }

        fleet.StopOurs($"net-{Workers - 1}");
        fleet.Run(3);
        fleet.StartTheirs("java-last", version, isCompatible: version == 3);
        fleet.Run(60);

        ShouldBeWhole(fleet, LeaseSeconds);
    }

    private static MixedFleet From(int version, int wait)
    {
        var fleet = new MixedFleet();
        for (var number = 0; number < Workers; number++)
            fleet.StartTheirs($"java-{number}", version);
        fleet.Run(120);
        for (var number = 0; number < Workers; number++)
        {
            fleet.World.Start($"net-{number}");
            fleet.Run(wait);
            fleet.HeldBy($"net-{number}").ShouldBeGreaterThanOrEqualTo(MixedFleet.Shards / (Workers + 1));
            fleet.StopTheirs($"java-{number}");
            fleet.Run(30);
        }

        // A worker of the KCL gives nothing back: its last renewal has to be seen, and to run out.
        ShouldBeWhole(fleet, LeaseSeconds + PollSeconds);
        return fleet;
    }

    private static MixedFleet Ours()
    {
        var fleet = new MixedFleet();
        for (var number = 0; number < Workers; number++)
            fleet.World.Start($"net-{number}");
        fleet.Run(10);
        return fleet;
    }

    private static void ShouldBeWhole(MixedFleet fleet, double longestGap)
    {
        fleet.Lost.ShouldBe(0);
        fleet.LongestGapSeconds.ShouldBeLessThanOrEqualTo(longestGap);
    }
}
