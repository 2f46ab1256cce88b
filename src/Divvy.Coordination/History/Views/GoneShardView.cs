using Divvy.Core.Keys;

namespace Divvy.Coordination.History.Views;

/// <summary>A shard of an instance that is gone.</summary>
/// <param name="Id">The shard.</param>
/// <param name="Range">The hashes of its keys.</param>
/// <param name="NextOwner">Null: it has none yet, or the shard no longer exists.</param>
/// <param name="UnavailableMs">0: it was released in a planned move. Null: it is not served yet.</param>
internal sealed record GoneShardView(string Id, HashRange Range, string? NextOwner, long? UnavailableMs);
