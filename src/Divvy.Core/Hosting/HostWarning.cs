using Divvy.Core.Identity;

namespace Divvy.Core.Hosting;

/// <summary>A warning that something takes too long. It recurs while the condition lasts.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HostWarning(ShardId Shard, string Message);
