using Divvy.Client.Requests;
using Divvy.Client.Tunnels;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Divvy.Client.AspNetCore.Forwarding;

/// <summary>Reports the caller in the <c>X-Forwarded-*</c> headers too, for an owner with an older SDK. An entry is
/// always appended, so that the last one is never the caller's own claim. An owner that knows
/// <see cref="CallerOrigin"/> removes it again.</summary>
internal static class OriginHeaders
{
    private const string For = "X-Forwarded-For";
    private const string Proto = "X-Forwarded-Proto";
    private const string Host = "X-Forwarded-Host";
    private const string Separator = ", ";

    /// <summary>Appends what this instance's middleware has made of the caller.</summary>
    public static void Append(HttpContext context, RequestArrival arrival, HeaderList headers)
    {
        headers.Add(Append(arrival, For, context.Connection.RemoteIpAddress?.ToString()));
        headers.Add(Append(arrival, Proto, context.Request.Scheme));
        headers.Add(Append(arrival, Host, context.Request.Host.ToUriComponent()));
    }

    public static void RemoveLast(IHeaderDictionary headers)
    {
        RemoveLast(headers, For);
        RemoveLast(headers, Proto);
        RemoveLast(headers, Host);
    }

    private static (string Name, string Value) Append(RequestArrival arrival, string name, string? value)
    {
        var (earlier, entry) = (arrival.HeaderOf(name), value is { Length: > 0 } ? value : "unknown");
        return (name, earlier.Count == 0 ? entry : string.Join(Separator, earlier.Append(entry)));
    }

    private static void RemoveLast(IHeaderDictionary headers, string name)
    {
        var entries = headers[name].ToString();
        var last = entries.LastIndexOf(',');
        headers[name] = last < 0 ? StringValues.Empty : entries[..last];
    }
}
