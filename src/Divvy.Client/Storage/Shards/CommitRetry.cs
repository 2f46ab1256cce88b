namespace Divvy.Client.Storage;

/// <summary>Decides whether one batch is retried (R27 in docs/design/handoff.md). Reads no clock. Mutable.</summary>
/// <param name="servers">How many can be asked. Only the last one's rejection counts, because servers can be of
/// different versions.</param>
/// <param name="window">The time within which writers hear that the engine is unavailable.</param>
internal struct CommitRetry(int servers, TimeSpan window)
{
    private int asked;

    /// <summary>An attempt may have been stored, or may still arrive. No later rejection settles that.</summary>
    public bool IsInDoubt { get; private set; }

    /// <summary>How often the result was <see cref="CommitStep.Wait"/>.</summary>
    public int Waits { get; private set; }

    /// <param name="failure">Why the attempt has failed.</param>
    /// <param name="elapsed">The time since the first attempt began.</param>
    /// <param name="took">The duration of this attempt. Another one as slow must end within the window.</param>
    public CommitStep After(ShardStoreFailure failure, TimeSpan elapsed, TimeSpan took)
    {
        if (failure == ShardStoreFailure.NotOwner)
            return CommitStep.Fence;
        if (failure == ShardStoreFailure.OutcomeUnknown)
            IsInDoubt = true;
        else if (++asked < servers)
            return CommitStep.AskNext;
        if (!IsInDoubt && (failure != ShardStoreFailure.Unavailable || elapsed + took >= window))
            return CommitStep.Reject;
        asked = 0;
        Waits++;
        return CommitStep.Wait;
    }
}
