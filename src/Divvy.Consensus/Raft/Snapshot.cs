using Divvy.Consensus.Raft.Membership;

namespace Divvy.Consensus.Raft;

/// <summary>A snapshot as the core sees it: where in the log it is and who was a member then. Its content is the
/// shell's business; the shell streams it and reports the outcome (paper section 7).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Snapshot(EntryId Last, MembershipState Membership);
