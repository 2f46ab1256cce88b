using Divvy.Coordination.Admin;
using Divvy.Coordination.Mirror;
using Divvy.Core.Health;
using Divvy.Core.Planning;

namespace Divvy.WebConsole.Boards;

/// <summary>An instance with the sums of its shards.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Live">Null: only an operator's word on it is left.</param>
/// <param name="Status"><c>active</c>, <c>cordoned</c> or <c>draining</c>.</param>
/// <param name="Health">How its handlers are.</param>
/// <param name="Shards">How many it owns.</param>
/// <param name="Demand">What they are asked for.</param>
public sealed record InstanceRow(
    string Id, MirroredInstance? Live, string Status, InstanceHealth Health, int Shards, ShardDemand Demand)
{
    internal string HealthWord => Live is null ? "away" : Views.ToWord(Health);

    /// <summary>The mean time of a request, by Little's law.</summary>
    internal double? RequestMs => Demand.Requests >= 0.1 ? 1_000 * Demand.Busy / Demand.Requests : null;
}
