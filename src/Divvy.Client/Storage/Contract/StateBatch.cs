namespace Divvy.Client.Storage;

/// <summary>Changes of one shard that an <see cref="IStateEngine"/> commits atomically.</summary>
/// <param name="Previous">The sequence number of the owner's last successful claim or batch.</param>
/// <param name="Sequence">The higher sequence number of this batch.</param>
/// <param name="Changes">At most 100 changes of distinct values, with at most 1 MiB.</param>
public sealed record StateBatch(long Previous, long Sequence, IReadOnlyList<StateEntry> Changes);
