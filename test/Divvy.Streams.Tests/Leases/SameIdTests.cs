using Divvy.Core.Streams;

namespace Divvy.Streams.Tests.Leases;

/// <summary>Which leases that name its own id a worker takes, and when that counts as a crash.</summary>
public sealed class SameIdTests
{
    private static readonly LeaseSettings settings = new("a");
    private static readonly StreamLease own = new("s") { Owner = "a", Counter = 5 };

    private readonly LeaseMachine machine = new(settings, TimeSpan.Zero);

    [Fact]
    public void Step_LeaseOfAnEarlierProcess_IsTakenAtOnceAfterACrash() =>
        Read(own, second: 0).ShouldNotBeNull().FollowsCrash.ShouldBeTrue();

    [Fact]
    public void Step_LeaseWithEvidence_IsTakenOnlyAfterSilence()
    {
        var watched = own with { CrashEvidence = "watched;;1/0-1/0" };

        Read(watched, second: 0).ShouldBeNull();
        Read(watched with { Counter = 6 }, second: 5).ShouldBeNull();
        Read(watched with { Counter = 6 }, second: 14).ShouldBeNull();
        Read(watched with { Counter = 6 }, second: 15).ShouldNotBeNull().FollowsCrash.ShouldBeTrue();
    }

    [Fact]
    public void Step_AnotherProcessHasTakenTheLease_DoesNotTakeItBack()
    {
        var held = Read(own, second: 0).ShouldNotBeNull().Row;

        Read(LeaseWrite.Take(held, "a").After, second: 1).ShouldBeNull();

        machine.Held.ShouldBe(0);
    }

    [Fact]
    public void Step_LeaseWasHandedOver_IsNoCrash()
    {
        var coming = own with { YieldingOwner = "b" };

        Read(coming, second: 0).ShouldBeNull();
        machine.SeeRow(coming.Key, coming, TimeSpan.Zero);

        Read(LeaseWrite.HandOver(coming).After, second: 1).ShouldNotBeNull().FollowsCrash.ShouldBeFalse();
    }

    [Fact]
    public void Step_OwnLeaseCouldNotBeRenewed_IsTakenAgainWithoutACrash()
    {
        var held = Read(own, second: 0).ShouldNotBeNull().Row;

        Read(held, second: 20).ShouldNotBeNull().FollowsCrash.ShouldBeFalse();
    }

    [Fact]
    public void Replaced_YieldsItsLeases_AndResumesWhenTheOtherProcessIsSilent()
    {
        var held = Read(own, second: 0).ShouldNotBeNull().Row;
        var beat = new WorkerBeat("a", "other", 1, IsLeaving: false);

        machine.Replaced();

        machine.Step(TimeSpan.FromSeconds(1)).OfType<LeaseAction.Yield>().ShouldHaveSingleItem();
        Read(held, second: 2, beat);
        Read(held, second: 11, beat);
        machine.IsReplaced.ShouldBeTrue();
        Read(held, second: 12, beat);
        machine.IsReplaced.ShouldBeFalse();
    }

    /// <summary>Shows the worker a table with one row, lets its take succeed, and returns the grant, if any.</summary>
    private LeaseAction.Grant? Read(StreamLease row, int second, params WorkerBeat[] beats)
    {
        var now = TimeSpan.FromSeconds(second);
        machine.See([row], beats, now, now);
        foreach (var write in machine.Step(now).OfType<LeaseAction.Write>().Where(one => one.Change.Purpose == LeasePurpose.Take))
            machine.Completed(write.Change, LeaseOutcome.Applied, null, now, now);
        return machine.Step(now).OfType<LeaseAction.Grant>().SingleOrDefault();
    }
}
