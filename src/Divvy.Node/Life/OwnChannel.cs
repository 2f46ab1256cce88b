using Divvy.Coordination;
using Divvy.Rpc;
using Divvy.Rpc.InProcess;
using Google.Protobuf;

namespace Divvy.Node.Life;

/// <summary>The way from a node's host, router and store to the server in the same process, which comes late and is
/// replaced when the node joins anew. Thread-safe.</summary>
internal sealed class OwnChannel(TimeProvider time) : IRpcChannel
{
    private volatile InProcessChannel current = new(Absent(), time);

    public string Target => "this node";

    /// <summary>Null: there is no server.</summary>
    public void LeadTo(CoordinationServer? server)
    {
        var services = server is null ? Absent() : new RpcServices();
        server?.MapTo(services);
        current = new InProcessChannel(services, time);
    }

    public RpcCall<TRequest, TResponse> Open<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method,
        RpcCallOptions? options = null,
        CancellationToken cancellationToken = default)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() => current.Open(method, options, cancellationToken);

    public ValueTask DisposeAsync() => current.DisposeAsync();

    private static RpcServices Absent() => new RpcServices()
        .Duplex(ShardingMethods.Session, (_, _, _) => throw NoCluster())
        .ServerStream(ShardingMethods.WatchRouting, (_, _, _) => throw NoCluster())
        .Unary(ValueMethods.Write, (_, _) => throw NoCluster())
        .Unary(ValueMethods.Release, (_, _) => throw NoCluster())
        .Unary(ValueMethods.Read, (_, _) => throw NoCluster());

    private static RpcException NoCluster() => new(RpcStatusCode.Unavailable, "this node is not in its cluster yet");
}
