using System.Globalization;
using System.Net;

namespace Divvy.Node.Clustering;

/// <summary>Where a node is reached, in the one form that nodes compare: <c>host:port</c>.</summary>
internal static class NodeAddress
{
    public const string Forms = "write HOST:PORT, HOST, or a port alone for loopback";

    /// <summary>Reads one as people type it, with <paramref name="port"/> if it names none. Null: it is none.</summary>
    public static string? Read(string text, int port)
    {
        text = text.Trim();
        if (text.StartsWith("http://", StringComparison.OrdinalIgnoreCase))
            text = text["http://".Length..].TrimEnd('/');
        if (text.Length is 0 or > 260)
            return null;
        if (text.All(char.IsAsciiDigit))
            text = $":{text}";
        else if (text[0] != '[' && text.Count(letter => letter == ':') > 1)
            text = $"[{text}]";
        var colon = text.LastIndexOf(':');
        if (colon > text.LastIndexOf(']'))
        {
            if (!int.TryParse(text[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out port))
                return null;
            text = colon == 0 ? "127.0.0.1" : text[..colon];
        }

        return port is > 0 and <= IPEndPoint.MaxPort && text.All(IsOfHost)
            && Uri.CheckHostName(text) != UriHostNameType.Unknown
            && Uri.TryCreate($"http://{text}:{port}", UriKind.Absolute, out var url) && url.Port == port
            && url.Host is not ("0.0.0.0" or "[::]")
                ? Of(url)
                : null;
    }

    public static bool IsOne(string text) => Read(text, 0) == text;

    public static string Of(Uri url) => $"{url.Host}:{url.Port}";

    public static string UrlOf(string address) => $"http://{address}";

    private static bool IsOfHost(char letter) => char.IsAsciiLetterOrDigit(letter) || ".-_:[]".Contains(letter);
}
