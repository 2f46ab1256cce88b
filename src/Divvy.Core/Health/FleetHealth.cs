using System.Collections.Immutable;
using Divvy.Core.Identity;

namespace Divvy.Core.Health;

/// <summary>A snapshot of the health of a namespace's instances. Contains only the problems. Immutable.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FleetHealth(
    ImmutableSortedDictionary<SessionRef, InstanceHealth> instances,
    ImmutableSortedDictionary<ShardId, ShardHealth> shards,
    ImmutableHashSet<SessionRef> givers)
{
    /// <summary>All instances are healthy.</summary>
    public static readonly FleetHealth AllWell = new(
        ImmutableSortedDictionary<SessionRef, InstanceHealth>.Empty,
        ImmutableSortedDictionary<ShardId, ShardHealth>.Empty,
        []);

    /// <summary>The shards that changed owner recently.</summary>
    public ImmutableHashSet<ShardId> MovedOfLate { get; init; } = [];

    public InstanceHealth Of(SessionRef session) => instances.GetValueOrDefault(session, InstanceHealth.Well);

    /// <summary>Whether the session released a shard recently. If not, it is asked to release only one at first, so
    /// that it keeps serving the others if that call hangs.</summary>
    public bool GaveOfLate(SessionRef session) => givers.Contains(session);

    public ShardHealth Of(ShardId shard) => shards.GetValueOrDefault(shard, ShardHealth.Well);
}
