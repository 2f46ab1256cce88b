namespace Divvy.Client.Storage;

/// <summary>Whether an instance can use its database, and whether it should leave its shards to others. Thread-safe.
/// </summary>
/// <remarks>When the database fails, all instances report that within a few seconds, and they recover within a few
/// seconds of each other. So an instance gives up its shards only if others have been ready for longer than that.
/// </remarks>
internal sealed class DatabaseHealth(TimeProvider time)
{
    private static readonly TimeSpan giveUpAfter = TimeSpan.FromSeconds(8);

    /// <summary>A shard that waits repeats its claim several times a second.</summary>
    private static readonly TimeSpan rejectedClaimLasts = TimeSpan.FromSeconds(2);

    private readonly Lock gate = new();
    private long? aloneSince;
    private (string Message, long At)? rejectedClaim;

    /// <summary>Why the last round did not renew the lease; null: it did, or none has ended yet.</summary>
    public string? Problem { get; private set; }

    /// <summary>Why the instance must not use the database; null: it may, as far as it knows.</summary>
    public string? Rejection { get; private set; }

    public string? Warning { get; private set; }

    /// <summary>Why a shard is waiting although the cluster holds the lease; null: none is.</summary>
    public string? RejectedClaim
    {
        get
        {
            lock (gate)
                return rejectedClaim is var (text, at) && time.GetElapsedTime(at) < rejectedClaimLasts ? text : null;
        }
    }

    public bool GivesUp
    {
        get
        {
            lock (gate)
                return aloneSince is { } since && time.GetElapsedTime(since) >= giveUpAfter;
        }
    }

    public void NoteSuccess(string? warning)
    {
        lock (gate)
        {
            Problem = null;
            Rejection = null;
            Warning = warning;
            aloneSince = null;
        }
    }

    public void NoteFailure(string problem) => Problem = problem;

    public void NoteRejection(string problem) => Problem = Rejection = problem;

    public void NoteRejectedClaim(string message)
    {
        lock (gate)
            rejectedClaim = (message, time.GetTimestamp());
    }

    public void NoteOthers(bool areReady)
    {
        lock (gate)
            aloneSince = areReady && Problem is not null ? aloneSince ?? time.GetTimestamp() : null;
    }
}
