namespace Divvy.Client.Storage;

/// <summary>One transaction in a <see cref="WriteBatch"/>.</summary>
/// <param name="Changes">Its changes.</param>
/// <param name="ReadKeys">The keys that it has read; null: none.</param>
/// <param name="Space">How it affects the size of the shard.</param>
/// <param name="Own">Reports the outcome of a transaction that can outlive its batch, because it frees space. Null: the
/// transaction has the outcome of its batch.</param>
internal readonly record struct QueuedWrite(
    ChangeSet Changes, List<string>? ReadKeys, SpaceUse Space, WriteBatch? Own)
{
    public IEnumerable<string> ChangedKeys => Changes.Keys.Select(key => key.Key);

    /// <summary>Whether the transaction has read or changed a value of one of these keys.</summary>
    public bool Uses(HashSet<string> keys) => keys.Overlaps(ChangedKeys) || keys.Overlaps(ReadKeys ?? []);
}
