using System.IO.Pipelines;

namespace Divvy.Client.Tunnels.Serving;

/// <summary>Buffers the body of a tunneled response, and enforces its status and length as Kestrel does. Not
/// thread-safe.</summary>
/// <param name="response">The response, which is started at the first flush.</param>
/// <param name="sender">Sends what is flushed.</param>
/// <param name="isHead">Whether the request's method is HEAD. The body is then discarded.</param>
internal sealed class ResponseBodyWriter(OutgoingResponse response, ResponseSender sender, bool isHead) : PipeWriter
{
    private const int FirstBufferBytes = 64;

    private ChunkDecoder? chunks;
    private byte[]? unsentHead;
    private byte[] buffer = [];
    private int unflushed;
    private long? length;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => unflushed;

    /// <summary>Takes the encoded head of a response that starts. It is sent with the next flush.</summary>
    public void Begin(byte[] head)
    {
        unsentHead = head;
        length = isHead || !response.MayHaveBody ? 0 : response.Headers.ContentLength;
        chunks = response.Headers.TransferEncoding.Count > 0 ? new() : null;
    }

    /// <summary>Forgets what was written and not flushed.</summary>
    public void Discard() => unflushed = 0;

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        var needed = unflushed + Math.Max(sizeHint, 1);
        if (needed > buffer.Length)
            Array.Resize(ref buffer, Math.Max(needed, Math.Max(FirstBufferBytes, 2 * buffer.Length)));
        return buffer.AsMemory(unflushed);
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes) => unflushed += bytes;

    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        CheckLength(isFinal: false);
        await response.StartAsync(cancellationToken).ConfigureAwait(false);
        var rest = TakeUnflushed();
        if (unsentHead is not null && MayHold(rest) && sender.TryHold(unsentHead, rest.Span))
            rest = default;
        else
            sender.SendHead(unsentHead);
        unsentHead = null;
        while (sender.SendBody(ref rest) is { } more)
            await more.WaitAsync(cancellationToken).ConfigureAwait(false);
        // As over HTTP, the caller has the whole response even if the handler continues.
        if (sender.SentBytes == length)
            sender.End();
        return new(isCanceled: false, isCompleted: sender.IsAborted);
    }

    /// <summary>Sends the rest, and ends the response.</summary>
    public async Task EndAsync()
    {
        CheckLength(isFinal: true);
        await FlushAsync().ConfigureAwait(false);
        sender.End();
    }

    public override void Complete(Exception? exception = null)
    {
        if (exception is not null)
            sender.Abort();
    }

    public override ValueTask CompleteAsync(Exception? exception = null)
    {
        Complete(exception);
        return exception is null ? new(EndAsync()) : default;
    }

    public override void CancelPendingFlush()
    {
    }

    /// <summary>A stream shows itself by a flush without a body, or by its type.</summary>
    private bool MayHold(Memory<byte> first) =>
        !first.IsEmpty && !response.IsBufferingDisabled && !sender.IsAborted
        && !response.Headers.ContentType.ToString().StartsWith("text/event-stream", StringComparison.OrdinalIgnoreCase);

    private Memory<byte> TakeUnflushed()
    {
        var count = 0;
        if (!isHead && response.MayHaveBody)
            count = chunks?.Decode(buffer.AsSpan(0, unflushed)) ?? unflushed;
        unflushed = 0;
        return buffer.AsMemory(0, count);
    }

    private void CheckLength(bool isFinal)
    {
        if (isHead || sender.IsAborted)
            return;
        // A body that the status forbids is dropped. Kestrel's caller gets that status too, and no broken connection.
        if (!response.MayHaveBody)
            return;
        if (unflushed > 0 && sender.HasEnded)
            throw new InvalidOperationException("The response has ended.");
        var total = sender.SentBytes + unflushed;
        var expected = response.HasStarted ? length : response.Headers.ContentLength;
        if (total > expected || (isFinal && total < expected))
            throw new InvalidOperationException($"Response Content-Length mismatch: {total} of {expected} bytes.");
    }
}
