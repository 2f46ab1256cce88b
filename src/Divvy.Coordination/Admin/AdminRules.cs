using Divvy.Access.Roles;

namespace Divvy.Coordination.Admin;

/// <summary>The access rule of each operation in the API and the console.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AdminRules
{
    public static readonly AccessRule CreateNamespace = new(AccessRole.Admin, "ns create");
    public static readonly AccessRule ChangeNamespace = new(AccessRole.Admin, "ns change");
    public static readonly AccessRule DeleteNamespace = new(AccessRole.Admin, "ns delete");
    public static readonly AccessRule AddShards = new(AccessRole.Admin, "shards add");
    public static readonly AccessRule FinishShard = new(AccessRole.Admin, "shards finish");
    public static readonly AccessRule Cordon = new(AccessRole.Operate, "cordon");
    public static readonly AccessRule Uncordon = new(AccessRole.Operate, "uncordon");
    public static readonly AccessRule Drain = new(AccessRole.Operate, "drain");
    public static readonly AccessRule Move = new(AccessRole.Operate, "move");
    public static readonly AccessRule Pin = new(AccessRole.Operate, "pin");
    public static readonly AccessRule Unpin = new(AccessRole.Operate, "unpin");
    public static readonly AccessRule Split = new(AccessRole.Operate, "split");
    public static readonly AccessRule Merge = new(AccessRole.Operate, "merge");
    public static readonly AccessRule Approve = new(AccessRole.Operate, "approve");
    public static readonly AccessRule Cooling = new(AccessRole.Operate, "cooling");
    public static readonly AccessRule Renew = new(AccessRole.Host) { IsOfAnyNamespace = true };
    public static readonly AccessRule ReadAudit = new(AccessRole.Operate) { IsOfAnyNamespace = true };

    internal static readonly AccessRule ChangeLinks = new(AccessRole.Admin, "links");
    internal static readonly AccessRule Pause = new(AccessRole.Operate, "ns pause");
    internal static readonly AccessRule Release = new(AccessRole.Admin, "quarantine release");
    internal static readonly AccessRule Resume = new(AccessRole.Operate, "ns resume");
    internal static readonly AccessRule CheckValues = OfValues(AccessRole.Admin, "check");
    internal static readonly AccessRule GetValue = OfValues(AccessRole.Operate, "get");
    internal static readonly AccessRule ListValues = OfValues(AccessRole.Operate, "list");
    internal static readonly AccessRule ExportValues = OfValues(AccessRole.Operate, "export", "from");
    internal static readonly AccessRule SetValue = OfValues(AccessRole.Admin, "set");
    internal static readonly AccessRule DeleteValue = OfValues(AccessRole.Admin, "delete");
    internal static readonly AccessRule ImportValues = OfValues(AccessRole.Admin, "import", "from");
    internal static readonly AccessRule ImportShapes = OfValues(AccessRole.Admin, "shapes");
    internal static readonly AccessRule RewriteValues = OfValues(AccessRole.Admin, "rewrite", "from");

    internal static readonly AccessRule ListExceptions = OfEntities(AccessRole.Operate, "exceptions");
    internal static readonly AccessRule ShowEntity = OfEntities(AccessRole.Operate, "show");
    internal static readonly AccessRule ListWork = OfEntities(AccessRole.Operate, "work", "from");
    internal static readonly AccessRule RetryWork = OfEntities(AccessRole.Admin, "retry-all");
    internal static readonly AccessRule DropWork = OfEntities(AccessRole.Admin, "drop-all");
    internal static readonly AccessRule DropOne = OfEntities(AccessRole.Admin, "drop");
    internal static readonly AccessRule CountPending = OfEntities(AccessRole.Operate, "pending", "from");
    internal static readonly AccessRule DropPending = OfEntities(AccessRole.Admin, "drop-pending");
    internal static readonly AccessRule MoveCheckpoint = OfEntities(AccessRole.Admin, "move-checkpoint");
    internal static readonly AccessRule FireTimer = OfEntities(AccessRole.Admin, "fire-timer");
    internal static readonly AccessRule CancelTimer = OfEntities(AccessRole.Admin, "cancel-timer");

    private static AccessRule OfEntities(AccessRole role, string action, string? pageParameter = null) =>
        new(role, $"entities {action}") { HasPrivateBody = true, PageParameter = pageParameter };

    private static AccessRule OfValues(AccessRole role, string action, string? pageParameter = null) =>
        new(role, $"values {action}") { HasPrivateBody = true, PageParameter = pageParameter };
}
