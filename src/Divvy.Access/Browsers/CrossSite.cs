using System.Net;
using Divvy.Access.Roles;
using Microsoft.AspNetCore.Http;

namespace Divvy.Access.Browsers;

/// <summary>A browser lends its cookies, its certificate and its place in the network to every page. It also says which
/// page asks, in headers that no page can set; programs send neither.</summary>
internal static class CrossSite
{
    /// <exception cref="AccessDeniedException">A page of another origin changes something or opens a socket.
    /// </exception>
    public static void Check(HttpRequest request)
    {
        var headers = request.Headers;
        if ((HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method)) && headers.Upgrade.Count == 0)
            return;
        var isOwn = headers["Sec-Fetch-Site"] is { Count: > 0 } site
            ? site == "same-origin" || site == "none"
            : headers.Origin.Count == 0
                || OriginOf(request)?.Authority.Equals(request.Host.Value, StringComparison.OrdinalIgnoreCase) == true;
        if (!isOwn)
            throw new AccessDeniedException("a page of another site may not ask for this", isUser: true);
    }

    /// <summary>Whether a page asks whose name is not of this machine, though it may have been made to lead here.
    /// What it reads of its own site has no origin; there a browser is told from a program by its languages.</summary>
    public static bool IsOfForeignPage(HttpRequest request) => request.Headers.Origin.Count > 0
        ? OriginOf(request) is not { IsLoopback: true, IsFile: false }
        : request.Headers.ContainsKey("Accept-Language")
            && request.Host.Host != "localhost" && !IPAddress.TryParse(request.Host.Host, out _);

    private static Uri? OriginOf(HttpRequest request) =>
        Uri.TryCreate(request.Headers.Origin, UriKind.Absolute, out var origin) ? origin : null;
}
