using Divvy.Client.Routing;
using Divvy.TestKit;

namespace Divvy.Client.Tests.Routing;

public sealed class RequestLaneTests
{
    private readonly ManualTimeProvider time = new();
    private readonly RequestLane lane;

    public RequestLaneTests() => lane = new RequestLane(time);

    [Fact]
    public async Task EnterAsync_BeyondTheLimit_GoesInOrderOfComing()
    {
        await Enter();
        var (first, second) = (Enter(), Enter());

        lane.Leave();
        await first;
        second.IsCompleted.ShouldBeFalse();
        lane.Leave();
        await second;
        lane.Leave();
        lane.UnderWay.ShouldBe(0);
    }

    [Fact]
    public async Task EnterAsync_InstanceFallsBehind_NewestGoesFirst()
    {
        await Enter();
        var old = Enter();
        time.Advance(RequestLane.Patience);
        var newest = Enter();

        lane.Leave();
        await newest;
        old.IsCompleted.ShouldBeFalse();
        lane.Leave();
        await old;
    }

    [Fact]
    public async Task EnterAsync_CancelledWhileItWaits_TakesNobodysPlace()
    {
        await Enter();
        using var impatient = new CancellationTokenSource();
        var cancelled = lane.EnterAsync(1, impatient.Token).AsTask();
        await impatient.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(cancelled);

        lane.Waiting.ShouldBe(0);
        lane.Leave();
        lane.UnderWay.ShouldBe(0);
        await Enter();
    }

    private Task Enter() => lane.EnterAsync(1, default).AsTask();
}
