using Divvy.Access.Roles;
using Divvy.Client.Etcd;
using Divvy.Coordination.Admin;
using Divvy.Rpc;

namespace Divvy.WebConsole.Boards;

/// <summary>The one mapping from what goes wrong to what a viewer is told.</summary>
internal static class Failures
{
    /// <summary>Null: it is a defect.</summary>
    public static (int Status, string Text)? Describe(Exception failure) => failure switch
    {
        AdminException refusal => (refusal.Status, refusal.Message),
        AccessDeniedException => (403, failure.Message),
        RpcException refusal => (409, refusal.Detail),
        EtcdException => (503, $"the store does not respond: {failure.Message}"),
        OperationCanceledException => (503, "the store does not respond in time"),
        _ => null,
    };
}
