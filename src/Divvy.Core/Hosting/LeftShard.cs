using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Core.Hosting;

/// <summary>A shard that was replaced by others, as it was when its handler released it.</summary>
/// <param name="Shard">The shard.</param>
/// <param name="Range">Its keys.</param>
/// <param name="Generation">In which it was served last.</param>
/// <param name="YieldedUnder">The revision that what it handed over is kept under.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct LeftShard(
    ShardId Shard, HashRange Range, Generation Generation, Revision YieldedUnder);
