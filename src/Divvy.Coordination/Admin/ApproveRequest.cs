using Divvy.Coordination.Layout;

namespace Divvy.Coordination.Admin;

/// <summary>Body of <c>POST .../approval</c>.</summary>
/// <param name="Moves">Some or all of <see cref="ApprovalView.Waiting"/>. They take the place of those approved before,
/// so an empty list takes an approval back.</param>
public sealed record ApproveRequest(IReadOnlyList<ApprovedMove>? Moves);
