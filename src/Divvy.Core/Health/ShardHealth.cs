using System.Collections.Immutable;
using Divvy.Core.Identity;

namespace Divvy.Core.Health;

/// <summary>The recent failures of a shard.</summary>
/// <param name="Penalised">The instances that failed on it, in order.</param>
/// <param name="Rests">Whether a move just failed, so that the shard stays with its owner for a while.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ShardHealth(ImmutableArray<InstanceId> Penalised, bool Rests)
{
    /// <summary>Healthy: no failures are known.</summary>
    public static readonly ShardHealth Well = new([], Rests: false);
}
