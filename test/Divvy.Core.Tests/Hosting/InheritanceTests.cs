using Divvy.Core.Hosting;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Core.Tests.Hosting;

/// <summary>A shard that is split or merged while it is served (R25).</summary>
public sealed class InheritanceTests
{
    private readonly HostDriver host = new();

    [Fact]
    public void Split_WithARequestInside_TakesTheHalvesUpOnceItHasLeftAndTheParentHasLetGo()
    {
        Serve();
        var inside = host.Enter();
        Split(10);
        host.IsServing().ShouldBeFalse();
        host.Running.ShouldBeEmpty("the request is still inside");
        host.EndedTenures.ShouldBeEmpty("its answer may leave");

        host.Leave(inside);
        host.FinishNext(HandlerKind.PrepareDrop);
        host.Running.Select(call => call.Shard.Value).ShouldBe(["low", "high"], ignoreOrder: true);
        host.FinishNext(HandlerKind.PrepareAdd);
        host.FinishNext(HandlerKind.PrepareAdd);
        host.Running.ShouldAllBe(call => call.Kind == HandlerKind.Add);
        foreach (var add in host.Running)
        {
            add.Parents.ShouldHaveSingleItem().Shard.ShouldBe(HostDriver.Shard);
            add.Parents[0].YieldedUnder.ShouldBe(new Revision(10));
        }

        host.FinishNext(HandlerKind.Add);
        host.Running.ShouldHaveSingleItem("what the parent left is kept for the other half");
        host.FinishNext(HandlerKind.Add);
        host.FinishNext(HandlerKind.Drop);
        host.Acks.Where(ack => ack.Kind == Core.Assignment.AckKind.Active).Select(ack => ack.Shard.Value).Distinct()
            .ShouldBe(["low", "high"], ignoreOrder: true);
    }

    [Fact]
    public void Split_HeardOfWithAFullSetThatDoesNotNameTheParent_IsTheSame()
    {
        Serve();
        var inside = host.Enter();
        host.GiveSet(12, Half("low", 12), Half("high", 12));
        host.EndedTenures.ShouldBeEmpty();
        host.Leave(inside);
        host.FinishNext(HandlerKind.PrepareDrop);
        host.Running.Count.ShouldBe(2);
    }

    [Fact]
    public void Split_SessionTimeRunsOutBeforeTheHalvesAreTakenUp_DropsTheParentAndStartsFromWhatIsStored()
    {
        Serve();
        Split(10);
        host.FinishNext(HandlerKind.PrepareDrop);
        host.LoseTime();
        host.Cancelled.ShouldNotBeEmpty();
        while (host.Running.Count > 0)
            host.FinishNext(host.Running[0].Kind, HandlerResult.Failure("cancelled"));
        host.Machine.IsEmpty.ShouldBeTrue();
        host.NewSession();
        host.GiveSet(20, Half("low", 20));
        host.FinishNext(HandlerKind.PrepareAdd);
        host.Running.ShouldHaveSingleItem().Parents.ShouldBeEmpty();
    }

    [Fact]
    public void Split_HalfThatIsTakenAway_HoldsUpNobody()
    {
        Serve();
        Split(10);
        host.FinishNext(HandlerKind.PrepareDrop);
        host.FinishNext(HandlerKind.PrepareAdd);
        host.FinishNext(HandlerKind.PrepareAdd);
        host.FinishNext(HandlerKind.Add);
        var other = host.Running.ShouldHaveSingleItem();
        host.Give(ShardRole.None, 14, other.Shard.Value, generation: 5);
        host.FinishNext(HandlerKind.Add, HandlerResult.Failure("cancelled"));
        host.Running.Select(call => call.Kind).ShouldAllBe(kind => kind == HandlerKind.Drop);
        host.Running.ShouldContain(call => call.Shard == HostDriver.Shard);
    }

    [Theory]
    [InlineData(ShardRole.Closing)]
    [InlineData(ShardRole.Yielding)]
    public void Split_HalvesLeaveWithARequestInsideTheParent_FinishesTheRequestFirst(ShardRole leaving)
    {
        Serve();
        var inside = host.Enter();
        Split(10);
        Give(Half("low", 11) with { Role = leaving }, Half("high", 11) with { Role = leaving });
        host.Running.ShouldBeEmpty("the request is still inside");
        host.Acks.ShouldBeEmpty();
        inside.MayRelease(host.NowMs).ShouldBeTrue();

        host.Leave(inside);
        host.FinishNext(HandlerKind.PrepareDrop);
        inside.MayRelease(host.NowMs).ShouldBeFalse();
        host.FinishNext(HandlerKind.Drop);
        host.Acks.Count(ack => ack.Kind == Core.Assignment.AckKind.Yielded).ShouldBe(2);
    }

    [Fact]
    public void Split_HalvesAreTakenAwayWithARequestInsideTheParent_WithholdsItsResponse()
    {
        Serve();
        var inside = host.Enter();
        Split(10);
        Give(Half("low", 11) with { Role = ShardRole.None }, Half("high", 11) with { Role = ShardRole.None });
        inside.MayRelease(host.NowMs).ShouldBeFalse();
        host.Leave(inside);
        host.FinishNext(HandlerKind.Drop);
        host.Machine.IsEmpty.ShouldBeTrue();
    }

    [Fact]
    public void Split_RequestSentByAHandlerInsideTheParent_IsServedBesideIt()
    {
        Serve();
        var inside = host.Enter();
        Split(10);

        Ask("low").Kind.ShouldBe(AdmitKind.Queue, "somebody else's waits");
        var nested = Ask("low", HostDriver.Shard);
        nested.Kind.ShouldBe(AdmitKind.Serve);
        nested.LetInto.ShouldBe(HostDriver.Shard);

        host.Leave(inside);
        host.Running.ShouldBeEmpty("it is still inside");
        host.Leave(nested.Admission);
        host.FinishNext(HandlerKind.PrepareDrop);
    }

    [Fact]
    public void Merge_RequestFromInsideOneParentToAnother_IsServedThereAndBothWaitForIt()
    {
        var (low, high) = (HashRange.Equal(0, 2), HashRange.Equal(1, 2));
        Serve("a", low);
        Serve("b", high);
        host.Machine.FindGate(new ShardId("a"))!.TryEnter(host.NowMs, out var inside).ShouldBeTrue();
        RoleAssignment whole = host.Role(ShardRole.Activating, 20, "whole", generation: 9) with
        {
            Parents = [new ShardId("a"), new ShardId("b")],
            Inherits = true,
        };
        host.Machine.RolesReceived(host.Session, new Revision(20), false, [whole], host.NowMs);
        host.Take();
        host.Running.ShouldBeEmpty("nobody goes while a request is inside one of them");

        var nested = Ask("whole", new ShardId("a"), high.Start + 1);
        nested.Kind.ShouldBe(AdmitKind.Serve);
        nested.LetInto.ShouldBe(new ShardId("b"));

        Leave("b", nested.Admission);
        host.Running.ShouldBeEmpty();
        Leave("a", inside);
        host.Running.Select(call => call.Kind).ShouldBe([HandlerKind.PrepareDrop, HandlerKind.PrepareDrop]);
    }

    private void Serve(string shard, HashRange range)
    {
        var role = host.Role(ShardRole.Active, 5, shard) with { Range = range };
        host.Machine.RolesReceived(host.Session, new Revision(5), false, [role], host.NowMs);
        host.Take();
        host.FinishNext(HandlerKind.PrepareAdd);
        host.FinishNext(HandlerKind.Add);
    }

    private void Leave(string shard, Admission admission)
    {
        admission.Leave();
        host.Machine.RequestsLeft(new ShardId(shard), host.NowMs);
        host.Take();
    }

    private AdmitResult Ask(string shard, ShardId? sender = null, ulong? position = null)
    {
        var request = new RequestInfo(new ShardId(shard), default, default, false, false, host.NowMs + 3_000)
        {
            Senders = sender is { } from ? [from] : [],
            Position = position,
        };
        var result = host.Machine.Admit(request, host.NowMs);
        host.Take();
        return result;
    }

    private void Serve()
    {
        host.Activate();
        host.IsServing().ShouldBeTrue();
        host.Acks.Clear();
    }

    private void Split(long revision)
    {
        RoleAssignment[] roles =
        [
            host.Role(ShardRole.None, revision) with { Next = null, NextAddress = null },
            Half("low", revision),
            Half("high", revision),
        ];
        host.Machine.RolesReceived(host.Session, new Revision(revision), false, roles, host.NowMs);
        host.Take();
    }

    private void Give(params RoleAssignment[] roles)
    {
        host.Machine.RolesReceived(host.Session, roles[0].Revision, false, roles, host.NowMs);
        host.Take();
    }

    private RoleAssignment Half(string name, long revision) =>
        host.Role(ShardRole.Activating, revision, name, generation: 4) with
        {
            Parents = [HostDriver.Shard],
            Inherits = true,
        };
}
