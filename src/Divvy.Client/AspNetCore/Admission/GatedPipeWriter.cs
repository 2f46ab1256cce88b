using System.Buffers;
using System.IO.Pipelines;
using Divvy.Client.AspNetCore.Streaming;
using Divvy.Client.Hosting;
using Divvy.Client.Requests;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>Holds what is written until it is flushed, and flushes only while the shard is owned. Used by one writer at
/// a time.</summary>
/// <param name="target">Where flushed bytes go.</param>
/// <param name="admission">The request's stay in the shard.</param>
internal sealed class GatedPipeWriter(PipeWriter target, ShardAdmission admission) : PipeWriter, IWatchedBody
{
    private const int FirstSize = 256;

    private byte[] held = [];
    private int count;
    private volatile bool hasSentBytes;

    public bool HasSentBytes => hasSentBytes;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => count;

    public override void Advance(int bytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(bytes);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bytes, held.Length - count);
        count += bytes;
    }

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return held.AsMemory(count);
    }

    public override Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return held.AsSpan(count);
    }

    public override void CancelPendingFlush() => target.CancelPendingFlush();

    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        Check();
        if (count == 0)
            return await target.FlushAsync(cancellationToken).ConfigureAwait(false);
        var result = await target.WriteAsync(held.AsMemory(0, count), cancellationToken).ConfigureAwait(false);
        count = 0;
        hasSentBytes = true;
        return result;
    }

    /// <exception cref="OwnershipLostException">Nothing may go out any more.</exception>
    public void Check()
    {
        if (!admission.MayRelease())
            throw new OwnershipLostException(admission.Shard);
    }

    /// <summary>The request is over, and all that it wrote has gone: its memory is another one's.</summary>
    public void Release()
    {
        if (held.Length > 0)
            ArrayPool<byte>.Shared.Return(held);
        (held, count) = ([], 0);
    }

    /// <summary>The server completes the response; completing the body early only says that the endpoint writes no
    /// more.</summary>
    public override void Complete(Exception? exception = null)
    {
    }

    private void Reserve(int sizeHint)
    {
        var needed = checked(count + Math.Max(sizeHint, 1));
        if (needed <= held.Length)
            return;
        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(needed, Math.Max(FirstSize, 2 * held.Length)));
        held.AsSpan(0, count).CopyTo(larger);
        if (held.Length > 0)
            ArrayPool<byte>.Shared.Return(held);
        held = larger;
    }
}
