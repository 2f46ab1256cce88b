using Divvy.Client.Requests;
using Microsoft.AspNetCore.Http;

namespace Divvy.Gateway.Headers;

/// <summary>Recognizes the requests that can need more than HTTP/1.1 at the owner.</summary>
internal static class CallerProtocol
{
    public static bool IsHttp2OrLater(HttpRequest request) => request.Protocol is "HTTP/2" or "HTTP/3";

    public static bool IsGrpc(HttpRequest request) => IsHttp2OrLater(request) && GrpcCall.NeedsHttp2(request);
}
