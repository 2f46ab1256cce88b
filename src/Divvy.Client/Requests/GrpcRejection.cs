using Divvy.Client.Http;
using Divvy.Rpc;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.Requests;

/// <summary>Rejects a gRPC request with a status and a message, because a gRPC client would not show a problem
/// document. Routers read the HTTP status, so they still get one that tells them to retry elsewhere.</summary>
internal static class GrpcRejection
{
    /// <summary>Returns false if the rejection must be a plain HTTP response.</summary>
    public static bool TryWrite(HttpContext context, int httpStatus, string detail)
    {
        var isForRouter = httpStatus != StatusCodes.Status400BadRequest
            && context.Request.Headers.ContainsKey(ShardHeaders.Shard);
        if (!GrpcCall.Is(context.Request) || isForRouter)
            return false;
        var status = httpStatus == StatusCodes.Status400BadRequest
            ? RpcStatusCode.InvalidArgument
            : RpcStatusCode.Unavailable;
        context.Response.StatusCode = StatusCodes.Status200OK;
        context.Response.ContentType = GrpcCall.ContentType;
        GrpcCall.SetStatus(context, status, detail);
        return true;
    }
}
