using Divvy.Core.Assignment;
using Divvy.Core.Health;
using Divvy.Core.Identity;

namespace Divvy.Core.Tests.Health;

public sealed class HealthBookTests
{
    private static readonly SessionRef sick = new(new InstanceId("d"), new SessionId(4));
    private static readonly SessionRef other = new(new InstanceId("a"), new SessionId(1));
    private static readonly HealthPolicy policy = new();
    private readonly HealthBook book = new(policy);

    [Fact]
    public void Moved_CoolsDownFromTheLastMove_AndAnUnchangedSetIsNotBuiltAgain()
    {
        book.Moved(new("once"), 0);
        book.Moved(new("twice"), 0);
        book.Moved(new("twice"), 10);

        var both = book.At(10).MovedOfLate;
        book.At(policy.CooldownMs - 1).MovedOfLate.ShouldBeSameAs(both);
        book.At(policy.CooldownMs).MovedOfLate.ShouldBe([new ShardId("twice")]);
        book.At(policy.CooldownMs + 10).MovedOfLate.ShouldBeEmpty();
        both.Count.ShouldBe(2);
    }

    [Fact]
    public void Failed_ServingNothing_IsSuspendedAtOnceAndThenTriedEverMoreSeldom()
    {
        var attempts = new List<long>();
        for (var now = 0L; now <= 300_000; now += 250)
        {
            if (book.Of(sick, now).Takes != HealthState.Suspended)
            {
                attempts.Add(now);
                Fail("s1", now);
            }
        }

        attempts.Take(7).ShouldBe([0, 1_000, 3_000, 7_000, 15_000, 31_000, 62_000]);
        attempts.SkipWhile(at => at < 60_000).Zip(attempts.SkipWhile(at => at < 60_000).Skip(1))
            .ShouldAllBe(pair => pair.Second - pair.First > 30_000);
    }

    /// <summary>One shard that cannot be loaded anywhere must not take an instance out that serves others.</summary>
    [Fact]
    public void Failed_ServingOthers_IsSuspendedOnceSeveralShardsFail()
    {
        for (var i = 0; i < 5; i++)
        {
            Fail("s1", i, serves: true);
        }

        book.Of(sick, 5).Takes.ShouldBe(HealthState.Well);
        book.Of(sick, 5).Failures.ShouldBe(5);
        Fail("s2", 5, serves: true);
        book.Of(sick, 5).Takes.ShouldBe(HealthState.Suspended);
        book.Of(sick, 5).Error.ShouldBe("no database");
        book.Of(other, 5).Takes.ShouldBe(HealthState.Well);
    }

    [Fact]
    public void Served_OnTrial_IsWellAndMayHaveTheShardsItFailedOn()
    {
        Fail("s1", 0);
        book.At(0).Of(new ShardId("s1")).Penalised.ShouldBe([sick.Instance]);
        book.Of(sick, policy.PauseMs).Takes.ShouldBe(HealthState.OnTrial);
        book.Served(sick, policy.PauseMs);
        book.Of(sick, policy.PauseMs).ShouldBe(InstanceHealth.Well);
        book.At(policy.PauseMs).Of(new ShardId("s1")).Penalised.ShouldBeEmpty();
    }

    [Fact]
    public void Failed_SoonAfterASuccess_GoesOnWithTheLongerPause()
    {
        Fail("s1", 0);
        book.Served(sick, 1_000);
        Fail("s2", 1_500);
        book.Of(sick, 3_400).Takes.ShouldBe(HealthState.Suspended);
        book.Served(sick, 3_500);
        Fail("s3", 60_000);
        book.Of(sick, 61_000).Takes.ShouldBe(HealthState.OnTrial, "that was long ago");
    }

    [Fact]
    public void Failed_ToLetGo_KeepsWhatItMayTake()
    {
        var trouble = new ShardTrouble(sick, TroubleKind.Yield, "it broke");
        book.Failed(new ShardId("s1"), trouble, serves: true, 0);
        book.Of(sick, 0).Gives.ShouldBe(HealthState.Suspended);
        book.Of(sick, 0).Takes.ShouldBe(HealthState.Well);
        book.LetGo(sick, 1_000);
        book.Of(sick, 1_000).ShouldBe(InstanceHealth.Well);
    }

    /// <summary>A shard that nobody can load is not carried round and round among instances that serve others.</summary>
    [Fact]
    public void Failed_OneShardWithEverybody_LetsItRestEverLonger()
    {
        var (shard, moves) = (new ShardId("s1"), new List<long>());
        for (var now = 0L; now <= 60_000; now += 250)
        {
            if (!book.At(now).Of(shard).Rests)
            {
                moves.Add(now);
                Fail("s1", now, serves: true);
            }
        }

        moves.ShouldBe([0, 1_000, 3_000, 7_000, 15_000, 31_000]);
        book.At(60_000).Of(new ShardId("s2")).Rests.ShouldBeFalse();
    }

    [Fact]
    public void LetGo_OfLate_ShowsThatItCan()
    {
        book.At(0).GaveOfLate(sick).ShouldBeFalse();
        book.LetGo(sick, 0);
        book.At(9_000).GaveOfLate(sick).ShouldBeTrue();
        book.At(10_000).GaveOfLate(sick).ShouldBeFalse("that was long ago");
        book.LetGo(sick, 10_000);
        book.Forget(sick);
        book.At(10_000).GaveOfLate(sick).ShouldBeFalse();
    }

    [Fact]
    public void TakeChanges_EachBeginningAndEnd_IsToldOnce()
    {
        book.TakeChanges(0).ShouldBeFalse();
        Fail("s1", 0);
        book.TakeChanges(1).ShouldBeTrue();
        book.TakeChanges(2).ShouldBeFalse();
        book.TakeChanges(policy.PauseMs).ShouldBeTrue("the pause is over");
        book.TakeChanges(policy.PauseMs + 1).ShouldBeFalse();
        book.TakeChanges(policy.PenaltyMs).ShouldBeTrue("the penalty is over");
        book.Forget(sick);
        book.IsWaiting.ShouldBeFalse();
    }

    [Fact]
    public void Validate_ContradictorySettings_AreNamed()
    {
        policy.Validate().ShouldBeEmpty();
        (policy with { MaxPauseMs = 500 }).Validate().ShouldHaveSingleItem().ShouldContain("below PauseMs (1000)");
        (policy with { Failures = 0, PauseMs = 0 }).Validate().Count.ShouldBe(2);
    }

    private void Fail(string shard, long nowMs, bool serves = false) => book.Failed(
        new ShardId(shard), new ShardTrouble(sick, TroubleKind.Activate, "no database"), serves, nowMs);
}
