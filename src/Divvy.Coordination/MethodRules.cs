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
        WatchRoutingRequest request => (AccessRole.View, request.Namespace),
        ReadShardsRequest request => (AccessRole.View, request.Namespace),
        GatewayReport report => (AccessRole.View, report.Namespace),
        TrafficReport report => (report.Instance.Length == 0 ? AccessRole.View : AccessRole.Host, report.Namespace),
        // Not View: these reports move shards.
        ProbeReport report => (AccessRole.Host, report.Namespace),
        InstanceMessage message => (AccessRole.Host, message.Register?.Namespace),
        AddShardsRequest request => (AccessRole.Host, request.Namespace),
        WriteShardStateRequest request => (AccessRole.Host, request.Namespace),
        FinishShardRequest request => (AccessRole.Host, request.Last?.Namespace),
        ForgetShardsRequest request => (AccessRole.Host, request.Namespace),
        ReadValuesRequest request => (AccessRole.Host, request.Namespace),
        WriteValuesRequest request => (AccessRole.Host, request.Namespace),
        ReleaseValuesRequest request => (AccessRole.Host, request.Namespace),
        _ => (AccessRole.Admin, null),
    };
}
