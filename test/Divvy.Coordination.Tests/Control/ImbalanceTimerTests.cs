using Divvy.Coordination.Control;

namespace Divvy.Coordination.Tests.Control;

public sealed class ImbalanceTimerTests
{
    private readonly ImbalanceTimer patience = new();

    [Fact]
    public void TryConfirm_UnevenForAWhile_OnceAndUntilItIsOver()
    {
        patience.Note(isUneven: true, isMoving: false, 0);
        patience.TryConfirm(ImbalanceTimer.ConfirmMs - 1).ShouldBeFalse();
        patience.MayTrust.ShouldBeFalse();

        patience.TryConfirm(ImbalanceTimer.ConfirmMs).ShouldBeTrue();
        patience.TryConfirm(ImbalanceTimer.ConfirmMs).ShouldBeFalse();
        patience.MayTrust.ShouldBeTrue();

        patience.Note(isUneven: false, isMoving: false, 9_000);
        patience.MayTrust.ShouldBeFalse();
    }

    [Fact]
    public void TryConfirm_WhileShardsMove_WaitsUntilTheyHaveArrived()
    {
        patience.Note(isUneven: true, isMoving: false, 0);
        patience.Note(isUneven: true, isMoving: true, 2_000);

        patience.TryConfirm(2_000 + ImbalanceTimer.ConfirmMs - 1).ShouldBeFalse();
        patience.TryConfirm(2_000 + ImbalanceTimer.ConfirmMs).ShouldBeTrue();

        patience.Note(isUneven: true, isMoving: true, 9_000);
        patience.MayTrust.ShouldBeTrue("these moves are made because of the loads");
    }
}
