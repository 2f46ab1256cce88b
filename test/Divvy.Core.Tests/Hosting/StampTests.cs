using Divvy.Core.Hosting;

namespace Divvy.Core.Tests.Hosting;

/// <summary>Which requests of other handlers a yielding shard admits (R28).</summary>
public sealed class StampTests
{
    private readonly HostDriver host = new();

    public StampTests() => host.Activate();

    private ShardGate Gate => host.Machine.FindGate(HostDriver.Shard)!;

    [Fact]
    public void Stamp_FollowsTheClockForwardOnlyWhileTheGateIsOpen()
    {
        host.Enter();
        Gate.Stamp(100).ShouldBe(100);
        Gate.Stamp(90).ShouldBe(100);
        host.Give(ShardRole.Yielding, 6);
        Gate.Stamp(200).ShouldBe(100);
        host.Give(ShardRole.Active, 7);
        Gate.Stamp(200).ShouldBe(200);
    }

    [Theory]
    [InlineData(0L, true)]
    [InlineData(100L, true)]
    [InlineData(101L, false)]
    [InlineData(null, false)]
    public void Yielding_WithARequestInside_AdmitsStampsUpToItsOwn(long? stamp, bool isAdmitted)
    {
        host.Enter();
        Gate.Stamp(100);
        host.Give(ShardRole.Yielding, 6);

        (Ask(stamp).Kind == AdmitKind.Serve).ShouldBe(isAdmitted);
    }

    [Fact]
    public void Yielding_AdmittedRequest_DelaysTheYieldUntilItLeaves()
    {
        var first = host.Enter();
        Gate.Stamp(100);
        host.Give(ShardRole.Yielding, 6);
        var second = Ask(100).Admission;

        host.Leave(first);
        host.Running.ShouldBeEmpty();
        host.Leave(second);
        host.Running.ShouldHaveSingleItem().Kind.ShouldBe(HandlerKind.PrepareDrop);
        Ask(0).Kind.ShouldNotBe(AdmitKind.Serve);
    }

    private AdmitResult Ask(long? stamp) => host.Machine.Admit(
        new RequestInfo(HostDriver.Shard, default, default, false, false, host.NowMs + 3_000) { Stamp = stamp },
        host.NowMs);
}
