namespace Divvy.Client.Storage;

/// <summary>Transactions of one shard that go to the store as one.</summary>
/// <remarks>A transaction that frees space is moved to another batch if a full store rejects this one. Its writer
/// therefore waits for an empty batch of its own, <see cref="QueuedWrite.Own"/>, which is never sent.</remarks>
internal sealed class WriteBatch
{
    public ChangeSet Changes { get; } = [];

    /// <summary>The transactions, in order.</summary>
    public List<QueuedWrite> Writes { get; } = new(capacity: 1);

    /// <summary>Once it is sent: the sequence number of the shard's last stored batch, or of its claim.</summary>
    public long Previous { get; set; }

    /// <summary>Once it is sent: its own number, which is the same in every attempt.</summary>
    public long Sequence { get; set; }

    public SpaceDemand Demand { get; set; }

    /// <summary>No less than the size of the changes.</summary>
    public long Bytes { get; set; }

    /// <summary>It is in flight, so no transaction can join it.</summary>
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
        Changes.Clear();
        Writes.Capacity = 0;
    }
}
