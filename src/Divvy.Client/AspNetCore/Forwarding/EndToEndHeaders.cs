using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Divvy.Client.AspNetCore.Forwarding;

/// <summary>Headers between a browser and the application. <c>Copy</c> adds those that YARP leaves out.</summary>
internal static class EndToEndHeaders
{
    /// <summary>The others, which apply to one connection or one proxy. YARP removes them too.</summary>
    public static readonly FrozenSet<string> Excluded = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Connection", "Keep-Alive", "Transfer-Encoding", "TE", "Upgrade", "Proxy-Connection", "Proxy-Authenticate",
        "Proxy-Authentication-Info", "Proxy-Authorization", "Proxy-Features", "Proxy-Instruction", "Security-Scheme",
        "ALPN", "Close", "HTTP2-Settings", "Alt-Svc");

    public static void Copy(IHeaderDictionary from, HttpRequestMessage to)
    {
        if (from.UpgradeInsecureRequests is { Count: > 0 } values)
            to.Headers.TryAddWithoutValidation(HeaderNames.UpgradeInsecureRequests, values.ToArray());
    }

    public static void Copy(HttpResponseMessage from, IHeaderDictionary to)
    {
        if (from.Headers.NonValidated.TryGetValues(HeaderNames.StrictTransportSecurity, out var values))
            to.StrictTransportSecurity = values.ToArray();
    }
}
