using Divvy.Core.Identity;

namespace Divvy.Client.Listing;

/// <summary>The shards of a listed namespace.</summary>
/// <param name="Revision">The store revision at which the shards were read.</param>
/// <param name="Shards">The shards, ordered by name.</param>
/// <param name="Instances">The live instances, in order, as known to the server.</param>
public sealed record ShardList(
    Revision Revision, IReadOnlyList<ShardInfo> Shards, IReadOnlyList<InstanceId> Instances);
