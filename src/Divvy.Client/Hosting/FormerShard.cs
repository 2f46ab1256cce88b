using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Client.Hosting;

/// <summary>A shard that was split or merged. Another shard inherits some or all of its keys.</summary>
/// <param name="Shard">The shard.</param>
/// <param name="Range">Its key range, which is wider or narrower than that of the inheriting shard.</param>
/// <param name="Generation">The generation in which this instance served it.</param>
/// <param name="State">The result of <see cref="IShardHandler.PrepareDropAsync"/> for it, or null.</param>
public sealed record FormerShard(ShardId Shard, HashRange Range, Generation Generation, HandOver? State);
