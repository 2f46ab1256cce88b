namespace Divvy.Client.Storage;

/// <summary>Keeps a shard from sending writes to a store that has rejected many in a row as full. Without it, constant
/// traffic would always have a rejected write in flight, and a deletion that depends on that write would never succeed.
/// Reads no clock, not thread-safe.</summary>
internal sealed class FullStoreBackoff
{
    /// <summary>The rejections in a row after which the backoff begins.</summary>
    public const int MinRejections = 16;

    /// <summary>How long writes that need room are rejected without asking the store.</summary>
    public const long DelayMs = 250;

    private int rejections;
    private long rejectedAtMs;
    private string? message;

    public void NoteRejected(ShardStoreException rejection, long nowMs)
    {
        rejections = Math.Min(rejections + 1, MinRejections);
        rejectedAtMs = nowMs;
        message = rejections == MinRejections ? rejection.Message : null;
    }

    /// <summary>After any write there may be room, so the next one asks the store again.</summary>
    public void NoteStored(SpaceDemand demand)
    {
        message = null;
        if (demand == SpaceDemand.NeedsRoom)
            rejections = 0;
    }

    /// <exception cref="ShardStoreException">The store was full a moment ago.</exception>
    public void ThrowIfDelaying(long nowMs)
    {
        if (message is not null && nowMs - rejectedAtMs is >= 0 and < DelayMs)
            throw new ShardStoreException(ShardStoreFailure.Full, message);
    }
}
