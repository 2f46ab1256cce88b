namespace Divvy.Client.Storage;

/// <summary>Transactions of one shard that go to the store as one.</summary>
/// <remarks>A transaction that frees space is moved to another batch if a full store rejects this one. Its writer
/// therefore waits for an empty batch of its own, <see cref="QueuedWrite.Own"/>, which is never sent.</remarks>
internal sealed class WriteBatch
{
    private static readonly Dictionary<StateKey, StoredValue?> NoChanges = [];

    /// <summary>The last word on each key; null: deleted.</summary>
    public Dictionary<StateKey, StoredValue?> Changes { get; private set; } = [];

    /// <summary>The transactions, in order.</summary>
    public List<QueuedWrite> Writes { get; } = [];

    public SpaceDemand Demand { get; set; }

    /// <summary>No less than the size of the changes.</summary>
    public long Bytes { get; set; }

    /// <summary>It is on its way, and takes no more.</summary>
    public bool IsSent { get; set; }

    /// <summary>Null: stored.</summary>
    public TaskCompletionSource<ShardStoreException?> Outcome { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Reports the outcome to the writers of all its transactions. Null: they are stored.</summary>
    public void Complete(ShardStoreException? failure)
    {
        Outcome.TrySetResult(failure);
        foreach (var write in Writes)
            write.Own?.Outcome.TrySetResult(failure);
        // A writer can keep the batch for long, but has no use for overwritten values.
        Writes.Clear();
    }

    /// <summary>Call it when its changes are applied. An idle entity keeps its last batch for long.</summary>
    public void Release()
    {
        Changes = NoChanges;
        Writes.Capacity = 0;
    }

    public StateEntry[] ToEntries()
    {
        var entries = new StateEntry[Changes.Count];
        var index = 0;
        foreach (var (key, value) in Changes)
            entries[index++] = value is null ? new(key, null) : new(key, value.Memory, value.ExpiresMs);
        return entries;
    }
}
