using Divvy.Core.Identity;

namespace Divvy.Core.Hosting;

/// <summary>The state of one shard on a host, for display and tests.</summary>
public sealed record HostedShardView(
    ShardId Shard,
    ShardRole Role,
    HeldState Held,
    Revision HighestRevision,
    Generation Generation,
    int RequestsInside,
    HandlerKind? Running,
    int Failures,
    string Error);
