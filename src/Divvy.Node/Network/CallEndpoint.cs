using Divvy.Rpc;
using Divvy.Rpc.Server;
using Microsoft.AspNetCore.Http;

namespace Divvy.Node.Network;

/// <summary>Handles the gRPC calls of memberless nodes on the node port. They need no role: whoever can use this port
/// can also join as a member. Thread-safe.</summary>
internal sealed class CallEndpoint
{
    private static readonly RpcServerOptions options = new() { IsDirect = static _ => true };

    private volatile RpcDispatcher? dispatcher;

    public void Serve(RpcServices services) =>
        dispatcher = new RpcDispatcher(services, options, CancellationToken.None);

    /// <summary>Null: the request is not a call.</summary>
    public Task? TryHandle(HttpContext http) => dispatcher?.Find(http.Features) is var (endpoint, timeout)
        ? endpoint.InvokeAsync(http.Features, timeout)
        : null;
}
