namespace Divvy.Consensus.State;

/// <summary>The response to a change of members, or of what is known of one.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MemberResult(MemberOutcome Outcome, long Revision) : StoreResult;
