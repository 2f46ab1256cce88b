using System.Net;
using Divvy.Client.IO;

namespace Divvy.Client.AspNetCore.Forwarding;

/// <summary>Sends each part of a caller's body as soon as it arrives. Over HTTP/1.1, <see cref="SocketsHttpHandler"/>
/// would hold the parts back until its buffer is full.</summary>
internal sealed class StreamedContent : HttpContent
{
    private readonly HttpContent body;
    private readonly Action<bool>? waitsForCaller;

    /// <param name="body">YARP's content, which copies the caller's body.</param>
    /// <param name="waitsForCaller">Called with true before each wait for the caller, and with false after it.</param>
    public StreamedContent(HttpContent body, Action<bool>? waitsForCaller = null)
    {
        this.body = body;
        this.waitsForCaller = waitsForCaller;
        foreach (var (name, values) in body.Headers.NonValidated)
            Headers.TryAddWithoutValidation(name, values);
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(
        Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        waitsForCaller?.Invoke(true);
        try
        {
            await body.CopyToAsync(new FlushingStream(stream, waitsForCaller), context, cancellationToken)
                .ConfigureAwait(false);
        }
        finally
        {
            waitsForCaller?.Invoke(false);
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = body.Headers.ContentLength ?? -1;
        return length >= 0;
    }

    private sealed class FlushingStream(Stream destination, Action<bool>? waitsForCaller) : SequentialStream
    {
        public override bool CanRead => false;

        public override bool CanWrite => true;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public override async ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            waitsForCaller?.Invoke(false);
            await destination.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
            await destination.FlushAsync(cancellationToken).ConfigureAwait(false);
            waitsForCaller?.Invoke(true);
        }

        public override Task FlushAsync(CancellationToken cancellationToken) =>
            destination.FlushAsync(cancellationToken);
    }
}
