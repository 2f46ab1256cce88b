using Divvy.Coordination;
using Divvy.Coordination.Layout;
using Divvy.Node.Clustering;
using Divvy.Rpc;
using Divvy.Server;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;

namespace Divvy.Node.Life;

/// <summary>The calls that a member handles for its own application and for memberless nodes.</summary>
internal static class NodeServices
{
    /// <summary>Takes a <see cref="HostedNamespace"/> as JSON, like all other messages that only nodes exchange.
    /// </summary>
    public static readonly RpcMethod<BytesValue, Empty> EnsureNamespace = new("divvy.v1.Node", "EnsureNamespace");

    public static RpcServices Of(CoordinationServer server, ILogger logger)
    {
        var services = new RpcServices();
        server.MapTo(services);
        return services.Unary(EnsureNamespace, async (request, context) =>
        {
            var space = NodeJson.ReadNamespace(request.Value.ToByteArray())
                ?? throw new RpcException(RpcStatusCode.InvalidArgument, "the request is not a valid namespace");
            await EnsureAsync(server, space.Name, space.Config, logger, context.CancellationToken);
            return new Empty();
        });
    }

    /// <summary>The services of a node without a server.</summary>
    public static RpcServices Absent() => new RpcServices()
        .Duplex(ShardingMethods.Session, (_, _, _) => throw NoCluster())
        .ServerStream(ShardingMethods.WatchRouting, (_, _, _) => throw NoCluster())
        .Unary(ValueMethods.Write, (_, _) => throw NoCluster())
        .Unary(ValueMethods.Release, (_, _) => throw NoCluster())
        .Unary(ValueMethods.SyncDatabase, (_, _) => throw NoCluster())
        .Unary(ValueMethods.SyncCrashes, (_, _) => throw NoCluster())
        .Unary(ValueMethods.SyncShapes, (_, _) => throw NoCluster())
        .Unary(ValueMethods.Read, (_, _) => throw NoCluster())
        .Unary(HistoryMethods.ReportTraffic, (_, _) => throw NoCluster())
        .Unary(EnsureNamespace, (_, _) => throw NoCluster());

    public static BytesValue RequestFor(string name, NamespaceConfig config) =>
        new() { Value = ByteString.CopyFrom(NodeJson.Write(new HostedNamespace(name, config.Shards, config.Layout))) };

    public static Task EnsureAsync(
        CoordinationServer server,
        string name,
        NamespaceConfig wanted,
        ILogger logger,
        CancellationToken cancellationToken) => NamespaceDrift.EnsureAsync(
        server, name, wanted, [nameof(wanted.Shards), nameof(wanted.Layout)], logger, cancellationToken);

    private static RpcException NoCluster() => new(RpcStatusCode.Unavailable, "this node is not in its cluster yet");
}
