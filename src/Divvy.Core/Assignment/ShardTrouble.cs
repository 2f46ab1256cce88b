using Divvy.Core.Identity;

namespace Divvy.Core.Assignment;

/// <summary>An instance's failure on a shard. It is stored in the record, so that every server sees it together with
/// the change to the shard.</summary>
/// <param name="Session">Whose handler failed or did not return.</param>
/// <param name="Kind">What it could not do.</param>
/// <param name="Error">The error message.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ShardTrouble(SessionRef Session, TroubleKind Kind, string Error);
