using Divvy.Coordination.Admin;
using Divvy.Coordination.Mirror;
using Divvy.Core.Health;
using Divvy.Core.Planning;

namespace Divvy.WebConsole.Boards;

/// <summary>An instance with totals for its shards.</summary>
/// <param name="Id">The instance ID.</param>
/// <param name="Live">The live instance, or null if only a status set by an operator remains.</param>
/// <param name="Status"><c>active</c>, <c>cordoned</c> or <c>draining</c>.</param>
/// <param name="Health">The health of its handlers.</param>
/// <param name="Shards">The number of shards it owns.</param>
/// <param name="Demand">The total demand on its shards.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InstanceRow(
    string Id, MirroredInstance? Live, string Status, InstanceHealth Health, int Shards, ShardDemand Demand)
{
    internal string HealthWord => Live is null ? "away" : Views.ToWord(Live.Record, Health);

    /// <summary>Empty: there is none.</summary>
    internal string Error => Live?.Record.ShapeRejection?.ReplaceLineEndings(" ") ?? Health.Error;

    /// <summary>The mean time of a request, by Little's law.</summary>
    internal double? RequestMs => Demand.Requests >= 0.1 ? 1_000 * Demand.Busy / Demand.Requests : null;
}
