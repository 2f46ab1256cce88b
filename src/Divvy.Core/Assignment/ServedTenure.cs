using Divvy.Core.Identity;

namespace Divvy.Core.Assignment;

/// <summary>Who served a shard last, and in which generation.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ServedTenure(SessionRef Session, Generation Generation);
