using Divvy.Access.Roles;
using Divvy.Rpc.Sharding;
using Google.Protobuf;

namespace Divvy.Coordination;

/// <summary>Who may call each of the servers' gRPC methods, by its first message.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MethodRules
{
    public static (AccessRole Role, string? Namespace) Of(IMessage first) => first switch
    {
        // Not Monitor: the stream carries a credential, and one that declines it opens the instances to older peers.
        WatchRoutingRequest request => (AccessRole.Call, request.Namespace),
        ReadShardsRequest request => (AccessRole.Monitor, request.Namespace),
        GatewayReport report => (AccessRole.Call, report.Namespace),
        TrafficReport report => (report.Instance.Length == 0 ? AccessRole.Call : AccessRole.Host, report.Namespace),
        // Not Call: these reports move shards.
        ProbeReport report => (AccessRole.Host, report.Namespace),
        InstanceMessage message => (AccessRole.Host, message.Register?.Namespace),
        AddShardsRequest request => (AccessRole.Host, request.Namespace),
        WriteShardStateRequest request => (AccessRole.Host, request.Namespace),
        FinishShardRequest request => (AccessRole.Host, request.Last?.Namespace),
        ForgetShardsRequest request => (AccessRole.Host, request.Namespace),
        ReadValuesRequest request => (AccessRole.Host, request.Namespace),
        WriteValuesRequest request => (AccessRole.Host, request.Namespace),
        ReleaseValuesRequest request => (AccessRole.Host, request.Namespace),
        SyncDatabaseRequest request => (AccessRole.Host, request.Namespace),
        SyncCrashesRequest request => (AccessRole.Host, request.Namespace),
        SyncShapesRequest request => (AccessRole.Host, request.Namespace),
        PutTransferRequest request => (AccessRole.Host, request.Namespace),
        TakeTransferRequest request => (AccessRole.Host, request.Namespace),
        _ => (AccessRole.Admin, null),
    };
}
