using Divvy.Coordination.Layout;

namespace Divvy.Coordination.Admin;

/// <summary>The moves of a namespace that an operator has a say in.</summary>
/// <param name="Required">Whether moves for the sake of balance wait at all.</param>
/// <param name="Waiting">Those that do, up to 500.</param>
/// <param name="Approved">How many are approved and have yet to begin.</param>
public sealed record ApprovalView(bool Required, IReadOnlyList<ApprovedMove> Waiting, int Approved);
