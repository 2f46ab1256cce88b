using System.Globalization;
using Divvy.Rpc;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Client.Requests;

/// <summary>What a host needs to know of gRPC's protocol.</summary>
internal static class GrpcCall
{
    public const string ContentType = "application/grpc";

    public static bool Is(HttpRequest request) =>
        request.ContentType?.StartsWith(ContentType, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>False for gRPC-Web, which also works over HTTP/1.1.</summary>
    public static bool NeedsHttp2(HttpRequest request) =>
        Is(request) && !request.ContentType!.StartsWith($"{ContentType}-web", StringComparison.OrdinalIgnoreCase);

    /// <summary>Ends a call whose response has started with UNAVAILABLE, once its handler returns. False: it is no gRPC
    /// call with trailers, or they have been sent.</summary>
    public static bool TryInterrupt(HttpContext context, string detail)
    {
        if (!NeedsHttp2(context.Request) || !context.Response.HasStarted
            || context.Features.Get<IHttpResponseTrailersFeature>()?.Trailers is not { IsReadOnly: false } trailers)
            return false;
        trailers.Clear();
        SetStatus(context, RpcStatusCode.Unavailable, detail);
        return true;
    }

    /// <summary>Sets or replaces the status of a call whose response has not been completed.</summary>
    public static void SetStatus(HttpContext context, RpcStatusCode status, string detail)
    {
        var fields = context.Response.HasStarted
            ? context.Features.Get<IHttpResponseTrailersFeature>()?.Trailers
            : context.Response.Headers;
        if (fields is not { IsReadOnly: false })
            return;
        fields["grpc-status"] = ((int)status).ToString(CultureInfo.InvariantCulture);
        fields["grpc-message"] = Uri.EscapeDataString(detail);
    }
}
