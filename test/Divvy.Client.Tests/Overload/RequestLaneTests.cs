using Divvy.Client.Overload;
using Divvy.TestKit;

namespace Divvy.Client.Tests.Overload;

public sealed class RequestLaneTests
{
    private static readonly LaneRequest Request = new(Most: 1, DeadlineMs: 10_000, LeftMs: 10_000);

    private readonly ManualTimeProvider time = new();
    private readonly RequestLane lane;

    public RequestLaneTests() => lane = new RequestLane(time);

    [Fact]
    public async Task EnterAsync_BeyondTheLimit_GoesInOrderOfComing()
    {
        await Enter();
        var (first, second) = (Enter(), Enter());

        lane.Leave(default, isAnswered: false);
        await first;
        second.IsCompleted.ShouldBeFalse();
        lane.Leave(default, isAnswered: false);
        await second;
        lane.Leave(default, isAnswered: false);
        lane.UnderWay.ShouldBe(0);
    }

    [Fact]
    public async Task EnterAsync_InstanceFallsBehind_NewestGoesFirst()
    {
        await Enter();
        var old = Enter();
        time.Advance(TimeSpan.FromSeconds(1));
        var newest = Enter();

        lane.Leave(default, isAnswered: false);
        await newest;
        old.IsCompleted.ShouldBeFalse();
        lane.Leave(default, isAnswered: false);
        await old;
    }

    [Fact]
    public async Task EnterAsync_CancelledWhileItWaits_TakesNobodysPlace()
    {
        await Enter();
        using var impatient = new CancellationTokenSource();
        var cancelled = lane.EnterAsync(Request, impatient.Token).AsTask();
        await impatient.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(cancelled);

        lane.Waiting.ShouldBe(0);
        lane.Leave(default, isAnswered: false);
        lane.UnderWay.ShouldBe(0);
        await Enter();
    }

    /// <summary>Four answers of 2 s fit into the 9 s that are left; no more than a thousand are refused at a time.</summary>
    [Theory]
    [InlineData(9, 4)]
    [InlineData(1_499, 500)]
    public async Task EnterAsync_MoreWaitThanCanBeAnsweredInTime_RefusesTheOldestAtOnce(int before, int left)
    {
        for (var round = 0; round < 2; round++)
        {
            var turn = await Enter();
            time.Advance(TimeSpan.FromSeconds(2));
            lane.Leave(turn, isAnswered: true);
        }
        await Enter();
        var waiting = Enumerable.Range(0, before).Select(_ => Enter()).ToList();
        time.Advance(TimeSpan.FromSeconds(1));

        _ = Enter();

        lane.Waiting.ShouldBe(left);
        (await Task.WhenAll(waiting[..6])).ShouldAllBe(turn => turn.Verdict == LaneVerdict.Refused);
    }

    [Fact]
    public async Task EnterAsync_NoPlaceUntilItsDeadline_IsRefused()
    {
        await Enter();
        var waiting = Enter();
        time.Advance(TimeSpan.FromSeconds(10));
        lane.Waiting.ShouldBe(0);
        (await waiting).Verdict.ShouldBe(LaneVerdict.Refused);
    }

    [Fact]
    public async Task EnterAsync_LimitWasCut_HoldsBackOnlyWhatAdapts()
    {
        var wide = Request with { Most = 100 };
        LaneTurn last = default;
        for (var i = 0; i < 50; i++)
            last = await lane.EnterAsync(wide, default);
        time.Advance(TimeSpan.FromSeconds(10));
        lane.Leave(last, isAnswered: false);

        lane.EnterAsync(wide, default).AsTask().IsCompleted.ShouldBeFalse();
        lane.EnterAsync(wide with { Adapts = false }, default).AsTask().IsCompleted.ShouldBeTrue();
    }

    [Fact]
    public async Task Abandon_ThoseThatWait_AreSentElsewhere()
    {
        await Enter();
        var (waiting, before) = (Enter(), lane.Abandoned);
        lane.Abandon();
        lane.Waiting.ShouldBe(0);
        (await waiting).Verdict.ShouldBe(LaneVerdict.Elsewhere);
        (before.IsCancellationRequested, lane.Abandoned.IsCancellationRequested).ShouldBe((true, false));
    }

    [Fact]
    public void TrySpendRetry_Spent_IsFilledByTimeAndAnswers()
    {
        SpendAll().ShouldBe(100);
        time.Advance(TimeSpan.FromSeconds(1));
        SpendAll().ShouldBe(20);
        lane.EarnRetries(wasRetry: true);
        SpendAll().ShouldBe(2);

        int SpendAll() => Enumerable.Range(0, 1_000).Count(_ => lane.TrySpendRetry());
    }

    private Task<LaneTurn> Enter() => lane.EnterAsync(Request, default).AsTask();
}
