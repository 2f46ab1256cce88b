namespace Divvy.Client.Storage;

/// <summary>Transactions of one shard that go to the store as one.</summary>
internal sealed class WriteBatch
{
    /// <summary>The last word on each key; null: deleted.</summary>
    public Dictionary<StateKey, StoredValue?> Changes { get; } = [];

    /// <summary>No less than the size of the changes.</summary>
    public long Bytes { get; set; }

    /// <summary>It is on its way, and takes no more.</summary>
    public bool IsSent { get; set; }

    /// <summary>Null: stored.</summary>
    public TaskCompletionSource<ShardStoreException?> Outcome { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public StateEntry[] ToEntries() =>
    [
        .. Changes.Select(change => change.Value is { } value
            ? new StateEntry(change.Key, value.Memory, value.ExpiresMs)
            : new StateEntry(change.Key, null)),
    ];
}
