namespace Divvy.Client.Calls.Server;

/// <summary>A call that its owner's end of a line has not answered yet.</summary>
internal abstract class OngoingCall
{
    private readonly CancellationTokenSource cancellation = new();
    private volatile bool isCancelled;

    /// <summary>By <see cref="CallEndpoint.NowMs"/>.</summary>
    public long DueMs { get; set; }

    public bool IsCancelled => isCancelled;

    protected CancellationToken Token => cancellation.Token;

    /// <summary>While it is on its line's list, or from a registration that is disposed before the object is used
    /// again.</summary>
    public void Cancel()
    {
        isCancelled = true;
        // What the application registered runs elsewhere.
        _ = cancellation.CancelSafelyAsync();
    }

    /// <summary>Whether the object may serve another call.</summary>
    protected bool TryReset() => !isCancelled && cancellation.TryReset();
}
