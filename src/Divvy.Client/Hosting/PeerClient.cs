using System.Text;
using Divvy.Client.Peers;

namespace Divvy.Client.Hosting;

/// <summary>The client for requests between instances: what comes is passed on as it is, so nothing is followed,
/// unpacked or remembered.</summary>
internal static class PeerClient
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    public static HttpMessageInvoker Create(ShardHostOptions options) =>
        options.PeerHandler is { } shared
            ? new HttpMessageInvoker(WithoutCookiesOrRedirects(shared), disposeHandler: false)
            : new HttpMessageInvoker(
                new TraceParentHandler(new SocketsHttpHandler
                {
                    AllowAutoRedirect = false,
                    UseCookies = false,
                    UseProxy = false,
                    AutomaticDecompression = System.Net.DecompressionMethods.None,
                    ActivityHeadersPropagator = null,
                    ConnectTimeout = ConnectTimeout,
                    // Long calls over HTTP/2 must not keep others waiting for a stream.
                    EnableMultipleHttp2Connections = true,
                    // As Kestrel reads them.
                    RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,
                    ResponseHeaderEncodingSelector = (_, _) => Encoding.UTF8,
                }),
                disposeHandler: true);

    /// <summary>By default, a handler of .NET would keep the cookies of one caller's response, and send them with the
    /// requests of all others.</summary>
    private static HttpMessageHandler WithoutCookiesOrRedirects(HttpMessageHandler handler)
    {
        var primary = handler;
        while (primary is DelegatingHandler { InnerHandler: { } inner })
            primary = inner;
        try
        {
            if (primary is SocketsHttpHandler sockets && (sockets.UseCookies || sockets.AllowAutoRedirect))
                sockets.UseCookies = sockets.AllowAutoRedirect = false;
            if (primary is HttpClientHandler client && (client.UseCookies || client.AllowAutoRedirect))
                client.UseCookies = client.AllowAutoRedirect = false;
        }
        catch (InvalidOperationException inUse)
        {
            throw new InvalidOperationException(
                "PeerHandler forwards the requests of all callers, so it must not keep cookies or follow redirects. It"
                    + " is already in use, so set its UseCookies and AllowAutoRedirect to false when you create it.",
                inUse);
        }

        return handler;
    }
}
