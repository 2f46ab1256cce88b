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
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    /// <param name="router">Knows the owners.</param>
    /// <param name="limits">Limits and times.</param>
    /// <param name="instances">How they have fared.</param>
    /// <param name="time">The clock.</param>
    public static HttpMessageInvoker Create(
        ShardRouter router, ForwardingLimits limits, InstanceStandings instances, TimeProvider time)
    {
        var routing = new ShardRoutingOptions { Deadline = limits.Deadline };
        return new HttpMessageInvoker(new ShardRoutingHandler(router, routing, time)
        {
            CountsFailures = false,
            InnerHandler = new InstanceGuard(0.9 * limits.Deadline, instances, time)
            {
                InnerHandler = Sockets(limits),
            },
        });
    }

    /// <summary>Sends to the instance in a request's address.</summary>
    public static HttpMessageInvoker CreatePlain(ForwardingLimits limits) => new(Sockets(limits));

    private static SocketsHttpHandler Sockets(ForwardingLimits limits) => new()
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        AutomaticDecompression = DecompressionMethods.None,
        ActivityHeadersPropagator = DistributedContextPropagator.CreatePassThroughPropagator(),
        ConnectTimeout = ConnectTimeout,
        EnableMultipleHttp2Connections = true,
        MaxConnectionsPerServer = limits.MaxConnections,
        // As Kestrel reads them.
        RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,
        ResponseHeaderEncodingSelector = (_, _) => Encoding.UTF8,
    };
}
