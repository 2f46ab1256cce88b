namespace Divvy.StorageFormats;

/// <summary>Decides every transition of stored work: of messages, timers, effects and the calls of handlers (E22 in
/// docs/design/entities.md, which has the table). Reads no clock, stores nothing.</summary>
/// <remarks><para>Work is stored with a turn, becomes due, and is attempted until it succeeds or its policy ends. It is
/// then gone, is replaced by the call of a handler, or is parked. Exactly one of these happens, in the transaction that
/// records the attempt.</para>
/// <para>The entity and operators act on work in any phase, also while it runs. Their commands are inputs like the
/// outcomes of attempts, and <see cref="StoredWork"/> finds the work in every kind of value, so no command can
/// overlook a phase.</para>
/// <para>A failure handler undoes things. So it runs only if the work has really failed or was cancelled, and not if a
/// result was lost or a deployment has removed the method. That work is parked, until an operator retries or drops it.
/// </para></remarks>
internal static class WorkMachine
{
    public static WorkStep Next(WorkState work, WorkInput input) => input switch
    {
        WorkInput.Success => work.HasResultHandler ? WorkStep.HandleResult : WorkStep.Remove,
        WorkInput.LostResult => WorkStep.Park,
        WorkInput.Failure or WorkInput.LastFailure or WorkInput.Rejection or WorkInput.Mismatch => Fail(work, input),
        WorkInput.Cancel or WorkInput.Replace or WorkInput.Delete when work.IsHalfDone => EndHalfDone(work),
        WorkInput.Cancel => Cancel(work),
        WorkInput.Replace => RemoveIf(work is { Kind: WorkKind.Timer, Phase: WorkPhase.Scheduled or WorkPhase.Active }),
        WorkInput.Delete => Delete(work),
        WorkInput.Expire => RemoveIf(work.Phase == WorkPhase.Scheduled),
        WorkInput.Retry => work.Phase == WorkPhase.Parked ? WorkStep.Restart : WorkStep.Keep,
        WorkInput.Drop when work is { Phase: WorkPhase.Parked, HasFailureHandler: true } => WorkStep.HandleFailure,
        WorkInput.Drop or WorkInput.Discard => RemoveIf(work.Phase == WorkPhase.Parked),
        WorkInput.Withdraw => Withdraw(work),
        _ => throw new ArgumentOutOfRangeException(nameof(input)),
    };

    private static WorkStep Fail(WorkState work, WorkInput input) => (work.Phase, input) switch
    {
        (WorkPhase.Cancelled, _) => work.HasFailureHandler ? WorkStep.HandleFailure : WorkStep.Remove,
        (WorkPhase.Active, WorkInput.Failure) => WorkStep.Retry,
        // Restarted work may have been parked after a success, so only a rejection says that it has failed.
        (WorkPhase.Active, WorkInput.LastFailure) or (_, WorkInput.Rejection) when work.HasFailureHandler =>
            WorkStep.HandleFailure,
        // It stays in a queue that has a limit, and holds up what is behind it. An effect must not run again.
        (WorkPhase.Active, _) when !work.CanPark && work.Kind != WorkKind.Effect => WorkStep.Retry,
        _ => WorkStep.Park,
    };

    /// <summary>Somebody must learn of the changes that it has made (E33).</summary>
    private static WorkStep EndHalfDone(WorkState work) => work switch
    {
        { Kind: not WorkKind.Timer } or { Phase: not WorkPhase.Active } => WorkStep.Keep,
        { HasFailureHandler: true } => WorkStep.HandleFailure,
        _ => WorkStep.Park,
    };

    private static WorkStep Cancel(WorkState work) => work switch
    {
        { Kind: WorkKind.Timer } => WorkStep.Remove,
        { Kind: not WorkKind.Effect } or { Phase: WorkPhase.Cancelled } => WorkStep.Keep,
        { Phase: WorkPhase.Parked, HasFailureHandler: false } => WorkStep.Remove,
        _ => WorkStep.Stop,
    };

    private static WorkStep Delete(WorkState work) => work switch
    {
        // It may be the refund for an entity that was deleted before.
        { IsOfFormerIncarnation: true } => WorkStep.Keep,
        // Its sender waits to be told.
        { Kind: WorkKind.Message, HasFailureHandler: true } => WorkStep.Keep,
        { Kind: WorkKind.Timer } or { Phase: WorkPhase.Parked } => WorkStep.Remove,
        _ => WorkStep.Keep,
    };

    private static WorkStep Withdraw(WorkState work) => work switch
    {
        // It may be the refund for work that the same command has dropped.
        { Kind: WorkKind.Outcome } or { Phase: not (WorkPhase.Active or WorkPhase.Restarted) } => WorkStep.Keep,
        { Kind: WorkKind.Timer, IsHalfDone: true } => WorkStep.Keep,
        { HasFailureHandler: true } => WorkStep.HandleFailure,
        // Only its receiver finds that out, when the operator's command has returned (E33).
        { IsHalfDone: true } => WorkStep.Park,
        _ => WorkStep.Remove,
    };

    private static WorkStep RemoveIf(bool isRemoved) => isRemoved ? WorkStep.Remove : WorkStep.Keep;
}
