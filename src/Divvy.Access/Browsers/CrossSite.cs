using System.Net;
using Divvy.Access.Roles;
using Microsoft.AspNetCore.Http;

namespace Divvy.Access.Browsers;

/// <summary>A browser lends its cookies, its certificate and its place in the network to every page. It also says which
/// page asks, in headers that no page can set; programs send neither.</summary>
internal static class CrossSite
{
    public const string Message = "requests from a page of another site are not allowed";

    /// <exception cref="AccessDeniedException">See <see cref="IsRejected"/>.</exception>
    public static void Check(HttpRequest request)
    {
        if (IsRejected(request, isForPrograms: false))
            throw new AccessDeniedException(Message, isUser: true);
    }

    /// <summary>Whether a page of another origin makes the request, other than by following a link.</summary>
    /// <param name="request">The request.</param>
    /// <param name="isForPrograms">Also rejects an origin with a DNS name. After DNS rebinding the browser takes a
    /// foreign page for one of this server, but it still sends the page's origin with every write.</param>
    public static bool IsRejected(HttpRequest request, bool isForPrograms)
    {
        var headers = request.Headers;
        if (isForPrograms && headers.Origin.Count > 0 && OriginOf(request) is not
            ({ IsLoopback: true } or { HostNameType: UriHostNameType.IPv4 or UriHostNameType.IPv6 }))
            return true;
        if (headers["Sec-Fetch-Site"] is { Count: > 0 } site)
            return site != "same-origin" && site != "none" && !IsLink(request);
        return headers.Origin.Count > 0
            && OriginOf(request)?.Authority.Equals(request.Host.Value, StringComparison.OrdinalIgnoreCase) != true;
    }

    /// <summary>Whether a page asks whose name is not of this machine, though it may have been made to lead here.
    /// What it reads of its own site has no origin; there a browser is told from a program by its languages.</summary>
    public static bool IsOfForeignPage(HttpRequest request) => request.Headers.Origin.Count > 0
        ? OriginOf(request) is not { IsLoopback: true, IsFile: false }
        : request.Headers.ContainsKey("Accept-Language")
            && request.Host.Host != "localhost" && !IPAddress.TryParse(request.Host.Host, out _);

    private static bool IsLink(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) && request.Headers["Sec-Fetch-Mode"] == "navigate";

    private static Uri? OriginOf(HttpRequest request) =>
        Uri.TryCreate(request.Headers.Origin, UriKind.Absolute, out var origin) ? origin : null;
}
