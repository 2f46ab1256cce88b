using System.Diagnostics;
using System.Net;
using System.Text;
using Divvy.Client.Http;
using Divvy.Client.Routing;
using Divvy.Gateway.Instances;

namespace Divvy.Gateway.Forwarding;

/// <summary>What sends requests to the owners of their keys.</summary>
internal static class OwnerInvoker
{
    /// <summary>Far above the gateway's own limit. Exceeding this one would close a connection of HTTP/2, and with it
    /// the streams of other callers.</summary>
    private const int MaxResponseHeaderKibibytes = 16 << 10;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(60);

    /// <param name="router">Knows the owners.</param>
    /// <param name="limits">Limits and times.</param>
    /// <param name="instances">How they have fared.</param>
    /// <param name="time">The clock.</param>
    public static HttpMessageInvoker Create(
        ShardRouter router, ForwardingLimits limits, InstanceStandings instances, TimeProvider time)
    {
        var routing = new ShardRoutingOptions
        {
            Deadline = limits.Deadline,
            MaxBufferedBytes = RequestBodyHandler.MaxBufferedBytes,
            // The gateway has its own limit. The handler's would count uploads and gRPC streams, and would take long
            // polls for overload.
            MaxRequestsPerInstance = int.MaxValue,
            AdaptsLimit = false,
        };
        return new HttpMessageInvoker(new RequestBodyHandler
        {
            InnerHandler = new ShardRoutingHandler(router, routing, time)
            {
                CountsFailures = false,
                DeadlineEndsAttempts = false,
                Attempting = static (request, route) => OwnerRequest.Of(request).Take(route),
                InnerHandler = new InstanceGuard(router, limits, instances, time) { InnerHandler = Sockets() },
            },
        });
    }

    /// <summary>Sends to the instance in a request's address.</summary>
    public static HttpMessageInvoker CreatePlain() => new(Sockets());

    private static SocketsHttpHandler Sockets() => new()
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        AutomaticDecompression = DecompressionMethods.None,
        ActivityHeadersPropagator = DistributedContextPropagator.CreatePassThroughPropagator(),
        ConnectTimeout = ConnectTimeout,
        EnableMultipleHttp2Connections = true,
        // Nothing else would end the gRPC calls to an instance that has vanished.
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        KeepAlivePingDelay = PingInterval,
        KeepAlivePingTimeout = PingInterval,
        MaxResponseHeadersLength = MaxResponseHeaderKibibytes,
        // As Kestrel reads them.
        RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,
        ResponseHeaderEncodingSelector = (_, _) => Encoding.UTF8,
    };
}
