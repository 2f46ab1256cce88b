using Divvy.Rpc.Serialization;
using Google.Protobuf;
using Grpc.Core;

namespace Divvy.Rpc.Endpoints;

/// <summary>The responses of a stream over HTTP/2.</summary>
internal sealed class HttpResponses<T>(IServerStreamWriter<T> stream, HttpServerContext context, RpcHandler handler)
    : IRpcWriter<T>
    where T : class, IMessage<T>
{
    /// <summary>Bytes of responses that wait for those after them, at most.</summary>
    private const int FlushBytes = 64 << 10;

    private static readonly WriteOptions waiting = new(WriteFlags.BufferHint);

    public async ValueTask WriteAsync(T response, CancellationToken cancellationToken = default)
    {
        using var either = LinkedToken.Create(context.CancellationToken, cancellationToken);
        await SendAsync(response, null, either.Token).ConfigureAwait(false);
    }

    public async ValueTask WriteAsync(IReadOnlyList<T> responses, CancellationToken cancellationToken = default)
    {
        using var either = LinkedToken.Create(context.CancellationToken, cancellationToken);
        var bytes = 0;
        for (var i = 0; i < responses.Count; i++)
        {
            bytes += MessageSize.Of(responses[i]);
            var flushes = bytes >= FlushBytes || i == responses.Count - 1;
            await SendAsync(responses[i], flushes ? null : waiting, either.Token).ConfigureAwait(false);
            if (flushes)
                bytes = 0;
        }
    }

    private async ValueTask SendAsync(T response, WriteOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(response);
        cancellationToken.ThrowIfCancellationRequested();
        stream.WriteOptions = options;
        try
        {
            await stream.WriteAsync(response, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (context.IsClientGone(exception, cancellationToken))
        {
            throw context.ClientGone(exception);
        }
        handler.Observer?.Sent(MessageSize.Of(response));
    }
}
