using Divvy.Rpc.Protocol;
using Google.Protobuf;
using Grpc.Core;
using GrpcException = Grpc.Core.RpcException;

namespace Divvy.Rpc.Client;

/// <summary>The client's side of a call over HTTP/2. It ends once, with the first failure or the last read; whoever
/// uses it afterwards learns of that end.</summary>
internal sealed class HttpCall<TRequest, TResponse> : RpcCall<TRequest, TResponse>
    where TRequest : class, IMessage<TRequest>, new()
    where TResponse : class, IMessage<TResponse>, new()
{
    private readonly string target;
    private readonly CancellationToken callToken;
    private readonly IAsyncStreamReader<TResponse> responses;
    private readonly AsyncDuplexStreamingCall<TRequest, TResponse>? open;
    private readonly AsyncServerStreamingCall<TResponse>? sent;
    private CancellationToken cancelledBy;
    private RpcStatus? end;

    /// <summary>A call that requests are still to be written to.</summary>
    public HttpCall(
        string target, AsyncDuplexStreamingCall<TRequest, TResponse> open, CancellationToken callToken)
    {
        (this.target, this.open, this.callToken) = (target, open, callToken);
        responses = open.ResponseStream;
    }

    /// <summary>A call whose only request has been given to the transport.</summary>
    public HttpCall(string target, AsyncServerStreamingCall<TResponse> sent, CancellationToken callToken)
    {
        (this.target, this.sent, this.callToken) = (target, sent, callToken);
        responses = sent.ResponseStream;
    }

    public override RpcMetadata Trailers => Volatile.Read(ref end)?.Trailers ?? RpcMetadata.Empty;

    public override async ValueTask WriteAsync(TRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        cancellationToken.ThrowIfCancellationRequested();
        if (open is null)
            throw new InvalidOperationException("the only request of this call has been sent");
        if (Volatile.Read(ref end) is { } known)
            throw Thrown(known, known.ToWriteException());
        try
        {
            await open.RequestStream.WriteAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (GrpcException exception)
        {
            var status = End(exception, cancellationToken);
            throw Thrown(status, status.ToWriteException());
        }
        catch (Exception exception) when (exception is IOException or HttpRequestException or ObjectDisposedException
            || (exception is OperationCanceledException
                && !cancellationToken.IsCancellationRequested && !callToken.IsCancellationRequested))
        {
            // The gRPC client lets these through. The call may have another end than this: its reads say which.
            throw new RpcException(RpcStatusCode.Unavailable, $"{target}: {exception.Message}", inner: exception);
        }
    }

    public override async ValueTask CompleteAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            if (open is not null && Volatile.Read(ref end) is null)
                await open.RequestStream.CompleteAsync().ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            // The channel was disposed, which has ended the call: its reads say so.
        }
    }

    public override async ValueTask<TResponse?> ReadAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var status = Volatile.Read(ref end);
        try
        {
            if (status is null && await responses.MoveNext(cancellationToken).ConfigureAwait(false))
                return responses.Current;
            status ??= End(RpcStatus.Ok with { Trailers = (open?.GetTrailers() ?? sent!.GetTrailers()).FromWire() });
        }
        catch (GrpcException exception)
        {
            status = End(exception, cancellationToken);
        }
        catch (ObjectDisposedException)
        {
            status = End(new RpcStatus(RpcStatusCode.Cancelled, $"{target}: the channel was disposed"));
        }

        return status.Code == RpcStatusCode.OK ? null : throw Thrown(status, status.ToException());
    }

    public override async ValueTask<RpcMetadata> ResponseHeadersAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            var headers = open?.ResponseHeadersAsync ?? sent!.ResponseHeadersAsync;
            return (await headers.WaitAsync(cancellationToken).ConfigureAwait(false)).FromWire();
        }
        catch (GrpcException exception)
        {
            var status = End(exception, cancellationToken);
            throw Thrown(status, status.ToException());
        }
    }

    public override ValueTask DisposeAsync()
    {
        End(new RpcStatus(RpcStatusCode.Cancelled, "the call was disposed before its end"));
        open?.Dispose();
        sent?.Dispose();
        return default;
    }

    private RpcStatus End(GrpcException exception, CancellationToken cancellationToken)
    {
        var status = TransportFailure.StatusOf(exception, target);
        if (status.Code == RpcStatusCode.Cancelled && Volatile.Read(ref end) is null)
            cancelledBy = callToken.IsCancellationRequested ? callToken : cancellationToken;
        return End(status);
    }

    /// <summary>Records the end; only the first counts.</summary>
    private RpcStatus End(RpcStatus status) => Interlocked.CompareExchange(ref end, status, null) ?? status;

    private Exception Thrown(RpcStatus status, RpcException exception) =>
        status.Code == RpcStatusCode.Cancelled && cancelledBy.IsCancellationRequested
            ? new OperationCanceledException(status.Detail, exception, cancelledBy)
            : exception;
}
