using Microsoft.AspNetCore.Http;

namespace Divvy.Client.AspNetCore.Forwarding;

/// <summary>Tells the owner who the caller is, in the headers that proxies use, so that ASP.NET Core's
/// <c>UseForwardedHeaders</c> finds there what it found here.</summary>
/// <remarks>Where that middleware runs it has taken the last entry of each header for the request and noted it as
/// <c>X-Original-…</c>: the entry is put back. Where it does not run, what a load balancer wrote stays as it
/// is.</remarks>
internal static class OriginHeaders
{
    public static void Add(HttpContext context, HttpRequestMessage request)
    {
        Add(context, request, "X-Forwarded-For", "X-Original-For", context.Connection.RemoteIpAddress?.ToString());
        Add(context, request, "X-Forwarded-Proto", "X-Original-Proto", context.Request.Scheme);
        Add(context, request, "X-Forwarded-Host", "X-Original-Host", context.Request.Host.ToUriComponent());
    }

    private static void Add(
        HttpContext context, HttpRequestMessage request, string name, string original, string? value)
    {
        var headers = context.Request.Headers;
        if (string.IsNullOrEmpty(value) || (headers.ContainsKey(name) && !headers.ContainsKey(original)))
            return;
        var entries = headers[name] is { Count: > 0 } earlier ? string.Join(", ", earlier.Append(value)) : value;
        request.Headers.Remove(name);
        request.Headers.TryAddWithoutValidation(name, entries);
    }
}
