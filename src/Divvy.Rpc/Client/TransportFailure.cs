using System.Net.Sockets;
using Divvy.Rpc.Protocol;
using Google.Protobuf;
using GrpcException = Grpc.Core.RpcException;

namespace Divvy.Rpc.Client;

/// <summary>How a call failed, as a status that names the address when it was not the server's answer.</summary>
internal static class TransportFailure
{
    /// <summary>RFC 9113, section 8.7: the stream was closed before any processing.</summary>
    private const long RefusedStream = 0x7;

    public static RpcStatus StatusOf(GrpcException failure, string target)
    {
        var code = (RpcStatusCode)failure.StatusCode;
        if (failure.Status.DebugException is not { } cause || code is RpcStatusCode.Cancelled)
            return new RpcStatus(code, failure.Status.Detail, failure.Trailers.FromWire());
        var neverSent = NeverSent(cause);
        return new RpcStatus(
            neverSent ? RpcStatusCode.Unavailable : CodeOf(cause, code), $"{target}: {Chain(cause).Last().Message}")
        {
            NeverSent = neverSent,
        };
    }

    /// <summary>The gRPC client calls a lost connection an internal error now and then, by what HTTP/2 said last, and
    /// a message that cannot be read a lost connection. Only the former is worth another try.</summary>
    private static RpcStatusCode CodeOf(Exception cause, RpcStatusCode code)
    {
        if (Chain(cause).Any(static exception => exception is InvalidProtocolBufferException))
            return RpcStatusCode.Internal;
        return code == RpcStatusCode.Internal && Chain(cause).Any(IsLostConnection) ? RpcStatusCode.Unavailable : code;
    }

    private static bool IsLostConnection(Exception exception) => exception switch
    {
        // One type serves RST_STREAM, which ends a call, and the loss of the connection.
        HttpProtocolException reset => !reset.Message.Contains("reset the stream", StringComparison.Ordinal),
        // A server that hangs up during the handshake of HTTP/2 may leave no further cause.
        HttpRequestException { InnerException: null } => true,
        _ => exception is SocketException or ObjectDisposedException,
    };

    /// <summary>These kinds of error, and the timeout of connecting, come only from before the first byte.</summary>
    private static bool NeverSent(Exception cause) => Chain(cause).Any(static exception => exception is
        HttpProtocolException { ErrorCode: RefusedStream }
        or HttpRequestException
        {
            HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
                or HttpRequestError.SecureConnectionError or HttpRequestError.ProxyTunnelError
        }
        or OperationCanceledException { InnerException: TimeoutException });

    private static IEnumerable<Exception> Chain(Exception? exception)
    {
        for (; exception is not null; exception = exception.InnerException)
            yield return exception;
    }
}
