namespace Divvy.Client.CacheLeases;

/// <summary>A copy that was taken back and may still be in use.</summary>
/// <param name="Holder">Who has it.</param>
/// <param name="Number">The recall that it has to see.</param>
/// <param name="EndMs">When its lease is over, whatever it has seen: what extends the lease brings the
/// recall.</param>
internal readonly record struct PendingInvalidation(CacheLeaseHolder Holder, long Number, long EndMs)
{
    public bool IsSettled(long nowMs) => nowMs >= EndMs || Holder.HasSeen(Number);
}
