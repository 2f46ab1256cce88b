using System.Collections.Immutable;
using Divvy.Core.Health;
using Divvy.Core.Planning;

namespace Divvy.Core.Tests.Planning;

public sealed class SickInstanceTests
{
    [Fact]
    public void Plan_DrainOfOneThatCannotLetGo_LeavesItsShardsAndSaysWhy()
    {
        var result = Planner.Plan(Drain(HealthState.Suspended));

        result.Plan.IsEmpty.ShouldBeTrue();
        result.Report.Unplaceable.Length.ShouldBe(4);
        result.Report.Unplaceable[0].Reason.ShouldContain("i001 drains and cannot release it");
    }

    [Fact]
    public void Plan_DrainOfOneThatIsTriedAgain_AsksForOneShard() =>
        Planner.Plan(Drain(HealthState.OnTrial)).Report.Moves.ShouldBe(1);

    [Fact]
    public void Plan_DrainOfOneThatIsWell_MovesAll() =>
        Planner.Plan(Drain(HealthState.Well)).Report.Moves.ShouldBe(4);

    [Fact]
    public void Plan_DrainWithAShardWhoseMoveFailed_LeavesThatShard()
    {
        var input = Drain(HealthState.Well);
        var resting = input.Shards[5] with { Rests = true };

        var plan = Planner.Plan(input with { Shards = input.Shards.SetItem(5, resting) }).Plan;

        plan.Changes.Length.ShouldBe(3);
        plan.Changes.ShouldNotContain(change => change.Shard == resting.Shard);
    }

    [Fact]
    public void Plan_PinAwayFromOneThatCannotLetGo_Waits()
    {
        var input = Clusters.Input(Instances(HealthState.Suspended, InstanceStatus.Active), Clusters.Owned(4, 4));
        var pinned = input.Shards[5] with { Pin = Clusters.Session(0).Instance };
        Planner.Plan(input with { Shards = input.Shards.SetItem(5, pinned) }).Plan.IsEmpty.ShouldBeTrue();
    }

    private static PlanningInput Drain(HealthState gives) =>
        Clusters.Input(Instances(gives, InstanceStatus.Draining), Clusters.Owned(4, 4));

    private static ImmutableArray<PlanningInstance> Instances(HealthState gives, InstanceStatus status) =>
        [Clusters.Instance(0), Clusters.Instance(1, status: status) with { Gives = gives }];
}
