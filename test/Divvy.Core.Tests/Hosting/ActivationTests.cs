using Divvy.Core.Assignment;
using Divvy.Core.Hosting;
using Divvy.Core.Identity;

namespace Divvy.Core.Tests.Hosting;

/// <summary>Shards that are taken up, kept and given back while their handlers fail or do not return (R22 to
/// R24).</summary>
public sealed class ActivationTests
{
    private readonly HostDriver host = new();

    [Fact]
    public void Activating_LetsNobodyInBeforeItIsToldToServe()
    {
        host.Give(ShardRole.Activating, 5);
        host.FinishNext(HandlerKind.PrepareAdd);
        host.FinishNext(HandlerKind.Add);
        host.Acks[^1].Kind.ShouldBe(AckKind.Active);
        host.IsServing().ShouldBeFalse();
        host.Give(ShardRole.Active, 6);
        host.Running.ShouldBeEmpty();
        host.IsServing().ShouldBeTrue();
    }

    [Theory]
    [InlineData(HandlerKind.PrepareAdd, 30_000)]
    [InlineData(HandlerKind.Add, 10_000)]
    public void Load_ThatMakesProgress_IsCancelledOnlyWhenItStalls(HandlerKind kind, long timeoutMs)
    {
        host.Give(ShardRole.Activating, 5);
        if (kind == HandlerKind.Add)
            host.FinishNext(HandlerKind.PrepareAdd);
        var operation = host.Running.ShouldHaveSingleItem().Operation;
        for (var step = 0; step < 20; step++)
        {
            host.Pass(timeoutMs - 1);
            host.Machine.HandlerProgressed(operation, host.NowMs);
        }

        host.Pass(timeoutMs - 1);
        host.Cancelled.ShouldBeEmpty();
        host.Warnings.ShouldBeEmpty();
        host.Pass(1);
        host.Cancelled.ShouldBe([operation]);
    }

    [Fact]
    public void ActivationTimeout_RaisedDuringALoad_AppliesToIt()
    {
        host.Give(ShardRole.Activating, 5);
        host.FinishNext(HandlerKind.PrepareAdd);
        host.Machine.LimitActivation(20_000);
        host.Pass(19_999);
        host.Cancelled.ShouldBeEmpty();
        host.Pass(1);
        host.Cancelled.ShouldHaveSingleItem();
    }

    /// <summary>A busy server has more to do than to hear it each second of each of 100,000 shards.</summary>
    [Fact]
    public void Activating_ServerDoesNotAnswer_IsToldAgainOfSoManyEachSecond()
    {
        const int shards = 150;
        host.GiveSet(5, [.. Enumerable.Range(0, shards).Select(number => host.Role(ShardRole.Activating, 5, $"{number}"))]);
        while (host.Running.Count > 0)
            host.FinishNext(host.Running[0].Kind);
        host.Acks.Count.ShouldBe(shards);
        List<int> heard = [];
        for (var second = 0; second < 6; second++)
        {
            host.Acks.Clear();
            host.Pass(1_000);
            heard.Add(host.Acks.Count);
        }

        heard.ShouldAllBe(count => count == 64);
        host.Acks.Select(ack => ack.Shard).Distinct().Count().ShouldBe(64);
    }

    /// <summary>The next owner could not serve: what was yielded is added again, with what was handed over.</summary>
    [Fact]
    public void Yielded_AndGivenBack_AddsWhatItKept()
    {
        host.Activate();
        host.Give(ShardRole.Yielding, 7);
        host.FinishNext(HandlerKind.PrepareDrop, HandlerResult.SuccessWithHandOver);
        host.Give(ShardRole.Yielding, 8, servedIn: 3);
        host.Running.ShouldBeEmpty("it is kept until somebody serves");
        host.Give(ShardRole.Activating, 10, generation: 5, handedOverAt: 7, servedIn: 3);
        var add = host.Running.ShouldHaveSingleItem();
        add.Kind.ShouldBe(HandlerKind.Add);
        add.HandedOverAt.ShouldBe(new Revision(7));
    }

    [Fact]
    public void Yielding_PrepareDropThrows_ServesOnOnceTheMoveIsCalledOff()
    {
        host.Activate();
        host.Give(ShardRole.Yielding, 7);
        host.FinishNext(HandlerKind.PrepareDrop, HandlerResult.Failure("disk full"));
        host.Acks[^1].Kind.ShouldBe(AckKind.Failed);
        host.Acks[^1].Error.ShouldBe("disk full");
        host.Give(ShardRole.Active, 8);
        host.IsServing().ShouldBeTrue();
        host.EndedTenures.ShouldBeEmpty();
    }

    [Fact]
    public void Yielding_PrepareDropThrowsAndTheHostLeaves_GoesWithoutItAfterSomeTries()
    {
        host.Activate();
        host.Machine.Leave();
        host.Give(ShardRole.Yielding, 7);
        for (var attempt = 0; attempt < new HostMachineOptions().YieldAttempts; attempt++)
        {
            host.Acks.ShouldNotContain(ack => ack.Revision == new Revision(7));
            host.FinishNext(HandlerKind.PrepareDrop, HandlerResult.Failure("disk full"));
            host.Pass(3_000);
        }

        host.Acks[^1].Kind.ShouldBe(AckKind.Yielded);
        host.Acks[^1].HandedOver.ShouldBeFalse();
    }

    /// <summary>Add never returns: the shard is let go without it, and what it does in the end is dropped.</summary>
    [Fact]
    public void Add_DoesNotReturnAfterItsCancel_IsLeftBehind()
    {
        host.Give(ShardRole.Activating, 5);
        host.FinishNext(HandlerKind.PrepareAdd);
        host.Give(ShardRole.Yielding, 6);
        host.Acks.ShouldNotContain(ack => ack.Kind == AckKind.Yielded);
        host.Pass(new HostMachineOptions().AbandonAfterMs);
        host.Acks[^1].Kind.ShouldBe(AckKind.Yielded);

        host.Give(ShardRole.None, 7, generation: 4);
        host.FinishNext(HandlerKind.Add);
        host.FinishNext(HandlerKind.Drop);
        host.Machine.IsEmpty.ShouldBeTrue();
    }
}
