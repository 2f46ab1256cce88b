namespace Divvy.Client.Routing;

/// <summary>What every transport remembers about a request over all its attempts.</summary>
internal abstract class RetryState
{
    public int Attempts { get; set; }

    /// <summary>Whether any failed attempt may have been executed.</summary>
    public bool MayHaveRun { get; private set; }

    public AttemptOutcome LastOutcome { get; private set; }

    /// <summary>Why there is no response yet, for error messages.</summary>
    public string LastReason { get; set; } = "no attempt was made";

    public Exception? LastFailure { get; set; }

    public void Failed(AttemptOutcome outcome, string reason)
    {
        (LastOutcome, LastReason) = (outcome, reason);
        MayHaveRun |= RetryPolicy.MayHaveRun(outcome);
    }
}
