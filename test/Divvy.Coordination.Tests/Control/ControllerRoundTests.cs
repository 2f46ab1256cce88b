using Divvy.Coordination.Layout;
using Divvy.Coordination.Mirror;
using Divvy.Core.Assignment;
using Divvy.Core.Health;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Ownership.Control;

namespace Divvy.Coordination.Tests.Control;

public sealed class ControllerRoundTests
{
    private static readonly Revision now = new(100);
    private static readonly SessionRef a = new(new InstanceId("a"), new SessionId(1));
    private static readonly SessionRef b = new(new InstanceId("b"), new SessionId(2));
    private static readonly SessionRef gone = new(new InstanceId("c"), new SessionId(3));

    [Fact]
    public void Decide_NoRecordsYet_CreatesEveryShardWithAnOwnerAboveTheRevision()
    {
        var decision = Decide(Space(new NamespaceConfig { Shards = 6 }, [a, b]));

        decision.Steps.Count.ShouldBe(6);
        decision.Steps.ShouldAllBe(step => step.Kind == StepKind.Create && step.Expected == Revision.None);
        decision.Steps.ShouldAllBe(step => step.Replacement!.Generation.Value == now.Value + 1);
        decision.Steps.GroupBy(step => step.Replacement!.Owner).ShouldAllBe(group => group.Count() == 3);
        decision.Steps.Select(step => step.Replacement!.Owner).ShouldBe(
            decision.Steps.Select(step => step.Replacement!.Owner).Order(), "the shards of one owner together");
    }

    [Fact]
    public void Decide_UnreadableRecord_IsNotCreatedAgain()
    {
        var space = Space(new NamespaceConfig { Shards = 2 }, [a]) with { Unreadable = [new ShardId("0")] };

        Decide(space).Steps.Select(step => step.Shard.Value).ShouldBe(["1"]);
    }

    [Fact]
    public void Decide_NobodyTakesShards_CreatesThemUnowned()
    {
        var space = Space(new NamespaceConfig { Shards = 2 }, [a]);
        space = space with { Statuses = space.Statuses.Add(a.Instance, OperatorStatus.Cordoned) };

        Decide(space).Steps.Select(step => step.Replacement!.Owner).ShouldBe([null, null]);
    }

    [Fact]
    public void Decide_OwnerGone_TheStandbyTakesOver()
    {
        var space = Space(new NamespaceConfig { Shards = 1, Standbys = 1 }, [a, b], Record("0", gone) with { Standbys = [b] });

        var step = Decide(space).Steps.Single();

        step.Kind.ShouldBe(StepKind.Takeover);
        step.Replacement!.Owner.ShouldBe(b);
        step.MustBeGone.ShouldBe([gone]);
    }

    [Fact]
    public void Decide_NextOwnerGone_CancelsTheMove()
    {
        var record = Record("0", a) with { Phase = ShardPhase.Yielding, Next = gone };

        var step = Decide(Space(new NamespaceConfig { Shards = 1 }, [a, b], record)).Steps.Single();

        step.Kind.ShouldBe(StepKind.Cancel);
        step.Replacement!.Owner.ShouldBe(a);
    }

    [Fact]
    public void Decide_Deleting_ClosesEveryShardAndCreatesNone()
    {
        var space = Space(new NamespaceConfig { Shards = 3, Deleting = true }, [a], Record("0", a), Record("1", null));

        var kinds = Decide(space).Steps.ToDictionary(step => step.Shard.Value, step => step.Kind);

        kinds.ShouldBe(new Dictionary<string, StepKind> { ["0"] = StepKind.Close, ["1"] = StepKind.Remove });
    }

    [Fact]
    public void Decide_LoadMakesProgress_WaitsUntilThatEnds()
    {
        var config = new NamespaceConfig { Shards = 1 };
        var deadlines = new MoveDeadlines(config.ToDeadlines());
        var space = Space(config, [a, b], Record("0", b) with { Phase = ShardPhase.Preparing, Next = a });
        var loading = space with { Progress = space.Progress.Add("s", new([a.Session.Value], new Dictionary<string, string>())) };

        ControllerRound.DecideWhatIsDue(space, deadlines, 0).Steps.ShouldBeEmpty();
        ControllerRound.DecideWhatIsDue(loading, deadlines, 600_000).Steps.ShouldBeEmpty();
        ControllerRound.DecideWhatIsDue(space, deadlines, 610_000).Steps.ShouldHaveSingleItem();
    }

    [Fact]
    public void Decide_PreparingTooLong_CancelsAndNamesTheInstance()
    {
        var config = new NamespaceConfig { Shards = 1, PrepareTimeoutMs = 1_000 };
        var deadlines = new MoveDeadlines(config.ToDeadlines());
        var space = Space(config, [a, b], Record("0", a) with { Phase = ShardPhase.Preparing, Next = b });

        ControllerRound.Decide(space, now, deadlines, FleetHealth.AllWell, 0).Steps.ShouldBeEmpty();
        var late = ControllerRound.Decide(space, now, deadlines, FleetHealth.AllWell, 1_001);

        var cancel = late.Steps.Single();
        cancel.Kind.ShouldBe(StepKind.Cancel);
        cancel.Replacement!.Trouble!.Session.ShouldBe(b);
    }

    [Fact]
    public void DecideWhatIsDue_OverdueMoveAndShardWithoutOwner_EndsTheMoveAndLeavesTheChoice()
    {
        var config = new NamespaceConfig { Shards = 2, PrepareTimeoutMs = 1_000 };
        var deadlines = new MoveDeadlines(config.ToDeadlines());
        var moving = Record("0", a) with { Phase = ShardPhase.Preparing, Next = b };
        var space = Space(config, [a, b], moving, Record("1", null));

        ControllerRound.DecideWhatIsDue(space, deadlines, 0).Steps.ShouldBeEmpty();
        var late = ControllerRound.DecideWhatIsDue(space, deadlines, 1_001);

        late.Steps.ShouldHaveSingleItem().Kind.ShouldBe(StepKind.Cancel);
        late.Report.ShouldBeNull();
    }

    [Fact]
    public void MayWaitForMore_OnlyWhenNothingButBalanceIsAtStake()
    {
        var config = new NamespaceConfig { Shards = 1 };
        var before = Space(config, [a], Record("0", a));
        ControllerRound.MayWaitForMore(before, Space(config, [a, b], Record("0", a))).ShouldBeTrue();
        ControllerRound.MayWaitForMore(before, before).ShouldBeFalse("nobody came");
        ControllerRound.MayWaitForMore(before, Space(config, [a, b], Record("0", gone)))
            .ShouldBeFalse("a shard has lost its owner");
        ControllerRound.MayWaitForMore(before, Space(config, [b, gone], Record("0", b))).ShouldBeFalse("a has gone");
        ControllerRound.MayWaitForMore(before, Space(config, [a, b], Record("0", a), Record("1", a)))
            .ShouldBeFalse("a shard has come");
        ControllerRound.MayWaitForMore(before, Space(config with { Deleting = true }, [a, b], Record("0", a)))
            .ShouldBeFalse("the namespace goes");
    }

    [Fact]
    public void IsColdStart_Listed_OnlyWithShards()
    {
        ControllerRound.IsColdStart(Space(NamespaceConfig.Listed, [a])).ShouldBeFalse();
        ControllerRound.IsColdStart(Space(NamespaceConfig.Listed, [a], Record("x", gone))).ShouldBeTrue();
    }

    [Fact]
    public void Decide_Listed_CreatesNothingAndAssignsWhatIsThere()
    {
        Decide(Space(NamespaceConfig.Listed, [a])).Steps.ShouldBeEmpty();
        var step = Decide(Space(NamespaceConfig.Listed, [a], Record("x", null))).Steps.ShouldHaveSingleItem();
        step.Kind.ShouldBe(StepKind.Assign);
        step.Replacement!.Generation.ShouldBe(new Generation(10), "above the revision of its record");
    }

    [Fact]
    public void IsColdStart_OnlyWithoutALiveOwner()
    {
        var config = new NamespaceConfig { Shards = 2 };

        ControllerRound.IsColdStart(Space(config, [a])).ShouldBeTrue();
        ControllerRound.IsColdStart(Space(config, [a], Record("0", gone))).ShouldBeTrue();
        ControllerRound.IsColdStart(Space(config, [a], Record("0", gone), Record("1", a))).ShouldBeFalse();
        ControllerRound.IsColdStart(Space(config, [])).ShouldBeFalse();
    }

    /// <summary>Its owner cannot serve shard 0, and b serves another: b gets it. Were b failing, too, it would
    /// stay.</summary>
    [Fact]
    public void Decide_OwnerCannotServe_GoesToOneThatShowsItCan()
    {
        var config = new NamespaceConfig { Shards = 2 };
        var failing = Record("0", a) with
        {
            Phase = ShardPhase.Activating,
            Trouble = new ShardTrouble(a, TroubleKind.Activate, "no database"),
        };

        var step = Decide(Space(config, [a, b], failing, Record("1", b))).Steps.ShouldHaveSingleItem();
        step.Replacement!.Next.ShouldBe(b);
        step.Reason.ShouldContain("no database");
        var both = Record("1", b) with { Phase = ShardPhase.Activating, Trouble = failing.Trouble with { Session = b } };
        Decide(Space(config, [a, b], failing, both)).Steps.ShouldBeEmpty();
    }

    [Fact]
    public void WarmUp_PlansAFirstLayoutAndATakeover() =>
        ControllerWarmUp.Rehearse().Select(step => step.Kind).Distinct().ShouldBe([StepKind.Create, StepKind.Takeover]);

    private static RoundDecision Decide(NamespaceSnapshot space) =>
        ControllerRound.Decide(space, now, new MoveDeadlines(space.Config!.ToDeadlines()), FleetHealth.AllWell, 0);

    private static ShardRecord Record(string shard, SessionRef? owner) => new()
    {
        Shard = new ShardId(shard),
        Range = HashRange.Full,
        Owner = owner,
        Generation = new Generation(owner is null ? 0 : 1),
    };

    private static NamespaceSnapshot Space(NamespaceConfig config, SessionRef[] live, params ShardRecord[] records)
    {
        var space = NamespaceSnapshot.Empty("ns") with { Config = config, ConfigRevision = new Revision(1) };
        foreach (var session in live)
        {
            var record = new ServiceRecord { Address = $"http://{session.Instance}" };
            space = space with
            {
                Instances = space.Instances.Add(session.Instance, new MirroredInstance(session, record, new Revision(2))),
            };
        }
        foreach (var record in records)
            space = space with { Shards = space.Shards.Add(record.Shard, new VersionedShard(record, new Revision(9))) };
        var unsettled = records.Where(record => record is not { Phase: ShardPhase.Stable, Owner: not null });
        return space with { Unsettled = [.. unsettled.Select(record => record.Shard)] };
    }
}
