namespace Divvy.Entities;

/// <summary>The cancellation token of a method. The deadline of the caller does not cancel it, because time in a queue
/// must not use up a turn's time (E15 in docs/design/entities.md).</summary>
internal sealed class TurnCancellation : IDisposable
{
    private readonly EntityTurn turn;
    private readonly CancellationTokenSource source;
    private readonly CancellationTokenRegistration whenCancelled;
    private readonly CancellationTokenRegistration whenLost;

    public TurnCancellation(EntityTurn turn)
    {
        this.turn = turn;
        source = new SafeTimeout(turn.Context.Options.TurnTimeout, turn.Shard.Time, turn.Context.Log);
        Token = source.Token;
        whenCancelled = turn.Caller.Token.UnsafeRegister(CancelIfCalledOff, this);
        whenLost = turn.Caller.Shard?.OwnershipEnded.UnsafeRegister(CancelIfCalledOff, this) ?? default;
    }

    public CancellationToken Token { get; }

    /// <summary>The token was cancelled because nobody wants the result.</summary>
    public bool WasCalledOff { get; private set; }

    public void CancelIfCalledOff()
    {
        if (WasCalledOff || !turn.IsCalledOff)
            return;
        WasCalledOff = true;
        source.CancelSafely(turn.Context.Log);
    }

    /// <summary>Stops following the caller, whose token may be reused, but lets the timeout still cancel the method.
    /// </summary>
    public void Detach()
    {
        whenCancelled.Dispose();
        whenLost.Dispose();
    }

    public void Dispose()
    {
        Detach();
        source.Dispose();
    }

    private static void CancelIfCalledOff(object? state) => ((TurnCancellation)state!).CancelIfCalledOff();
}
