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
            ? new HttpMessageInvoker(shared, disposeHandler: false)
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
}
