using System.Buffers;
using Divvy.Client.IO;

namespace Divvy.Gateway.Caching;

/// <summary>A response body that is read into memory if it is small and ends soon. Otherwise it can still be read
/// from its first byte, so the request does not have to be sent again.</summary>
internal sealed class ReadAheadStream : SequentialStream
{
    private const int FirstBytes = 1_024;

    private readonly HttpContent content;
    private readonly Stream source;
    private readonly ArrayBufferWriter<byte> ahead;
    private readonly CancellationTokenSource closing = new();
    private Task<int>? pending;
    private int position;

    private ReadAheadStream(HttpContent content, Stream source)
    {
        (this.content, this.source) = (content, source);
        ahead = new ArrayBufferWriter<byte>((int)(content.Headers.ContentLength ?? FirstBytes) + 1);
    }

    /// <summary>The whole body; null if it is too large or too slow, in which case the response's content still has
    /// all of it.</summary>
    public static async Task<byte[]?> TryReadAsync(
        HttpResponseMessage response, int maxBytes, TimeSpan patience, TimeProvider time,
        CancellationToken cancellationToken)
    {
        var content = response.Content;
        if (content.Headers.ContentLength > maxBytes)
            return null;
        var body = new ReadAheadStream(
            content, await content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false));
        response.Content = new StreamContent(body);
        foreach (var (name, values) in content.Headers.NonValidated)
            response.Content.Headers.TryAddWithoutValidation(name, values);
        using var late = new SafeTimeout(patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        try
        {
            while (body.ahead.WrittenCount <= maxBytes)
            {
                if (await body.ReadAheadAsync(either.Token).ConfigureAwait(false) == 0)
                    return body.ahead.WrittenSpan.ToArray();
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // It is a stream.
        }
        return null;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (position == ahead.WrittenCount)
        {
            if (pending is null)
                return await source.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            await ReadAheadAsync(cancellationToken).ConfigureAwait(false);
        }
        var count = Math.Min(buffer.Length, ahead.WrittenCount - position);
        ahead.WrittenMemory.Slice(position, count).CopyTo(buffer);
        position += count;
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            closing.CancelSafely();
            content.Dispose();
        }
        base.Dispose(disposing);
    }

    /// <summary>Canceling a read would close the connection, so only the wait is canceled.</summary>
    private async Task<int> ReadAheadAsync(CancellationToken cancellationToken)
    {
        pending ??= source.ReadAsync(ahead.GetMemory(1), closing.Token).AsTask();
        var count = await pending.WaitAsync(cancellationToken).ConfigureAwait(false);
        pending = null;
        ahead.Advance(count);
        return count;
    }
}
