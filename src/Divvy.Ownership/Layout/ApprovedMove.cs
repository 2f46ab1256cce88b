namespace Divvy.Coordination.Layout;

/// <summary>A rebalancing move, as an operator is shown it and approves it.</summary>
/// <param name="Shard">The shard.</param>
/// <param name="Revision">Of its record. The approval expires with any change of it, so it counts once.</param>
/// <param name="From">The owner.</param>
/// <param name="To">The owner to be.</param>
/// <param name="Reason">The planner's.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ApprovedMove(string Shard, long Revision, string From, string To, string Reason);
