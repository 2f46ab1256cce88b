using System.Collections.Frozen;
using Divvy.Client.AspNetCore.Forwarding;
using Divvy.Client.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Divvy.Gateway.Headers;

/// <summary>Headers that apply to one connection or one proxy, and that no path of the gateway forwards or stores
/// (RFC 9110, 7.6.1; RFC 9111, 3.1).</summary>
internal static class HopHeaders
{
    private const string RoutingPrefix = "Divvy-";

    /// <summary>The headers that YARP removes, and those that owners send to the gateway itself.</summary>
    private static readonly FrozenSet<string> Names = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        [.. EndToEndHeaders.Excluded, CopyProtocol.Header, CopyProtocol.SharingHeader]);

    public static bool Contains(string name) => Names.Contains(name);

    /// <summary>Whether a request header is one that only routers may send.</summary>
    public static bool IsRouting(string name) => name.StartsWith(RoutingPrefix, StringComparison.OrdinalIgnoreCase);

    /// <summary>The members of a header that is a list of names, such as <c>Connection</c>.</summary>
    public static string[] Split(string list) =>
        list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Removes the headers that <c>Connection</c> names, except those that forwarding itself needs.</summary>
    public static void RemoveNamed(IHeaderDictionary headers, StringValues connection)
    {
        if (connection is [] or ["keep-alive"])
            return;
        foreach (var name in Split(connection.ToString()))
        {
            if (IsRemovable(name))
                headers.Remove(name);
        }
    }

    /// <summary>Whether naming a header in <c>Connection</c> removes it.</summary>
    public static bool IsRemovable(string name) =>
        !Contains(name) && !name.Equals("Host", StringComparison.OrdinalIgnoreCase)
        && !name.Equals("Content-Length", StringComparison.OrdinalIgnoreCase);
}
