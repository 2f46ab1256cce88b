using Divvy.Lab.Streams.Consuming;

namespace Divvy.Lab.Rebalancing.Stages;

/// <summary>Follows the batches of one worker by the journals: which of them it is in the middle of, and whether what
/// it processed without being able to keep it was processed by others as well. Pure.</summary>
/// <remarks>A checkpoint that was in flight when the worker was stopped may have been stored, although the worker is
/// later told that it has lost the lease. Nobody else then gets that batch, so it is counted apart.</remarks>
/// <param name="worker">Who is followed, from its beginning on. It checkpoints after every batch.</param>
internal sealed class LateBatches(string worker)
{
    private readonly Dictionary<string, List<(string Run, string Key, long Number)>> begun = [];
    private readonly HashSet<(string Run, string Key, long Number)> unkept = [];
    private readonly HashSet<(string Run, string Key, long Number)> elsewhere = [];
    private readonly HashSet<(string Run, string Key, long Number)> inDoubt = [];
    private readonly HashSet<string> checkpointing = [];

    /// <summary>Shards with records that are processed, and whose checkpoint has not been sent.</summary>
    public IReadOnlyList<string> InTheMiddle => [.. begun.Keys.Except(checkpointing)];

    /// <summary>Whether others have processed all records of those shards.</summary>
    public bool AreTakenOver => InTheMiddle.All(shard => begun[shard].TrueForAll(elsewhere.Contains));

    /// <summary>Records whose checkpoint was in flight at the stop.</summary>
    public int InDoubt => inDoubt.Count;

    /// <summary>Those of them whose checkpoint was stored, although it seemed to be rejected.</summary>
    public int StoredUnnoticed => unkept.Count(record => inDoubt.Contains(record) && !elsewhere.Contains(record));

    /// <summary>Records of batches that were not kept: their checkpoint was refused, or the shard was lost.</summary>
    public int Unkept => unkept.Count;

    /// <summary>Those that nobody else has processed: they would be lost if the worker's own work were undone.
    /// </summary>
    public int Missing => unkept.Count(record => !elsewhere.Contains(record) && !inDoubt.Contains(record));

    /// <summary>The worker is stopped, and all its entries were taken.</summary>
    public void NoteStop() =>
        inDoubt.UnionWith(checkpointing.SelectMany(shard => begun.GetValueOrDefault(shard) ?? []));

    /// <summary>Takes an entry; those of one worker come in order.</summary>
    public void Take(ConsumeEntry entry)
    {
        var record = (entry.Run, entry.Key, entry.Number);
        if (entry.Worker != worker)
        {
            if (entry.Event == ConsumeEvent.Record)
                elsewhere.Add(record);
            return;
        }
        if (entry.Event == ConsumeEvent.Checkpointing)
            checkpointing.Add(entry.Shard);
        else
            checkpointing.Remove(entry.Shard);
        switch (entry.Event)
        {
            case ConsumeEvent.Record when begun.TryGetValue(entry.Shard, out var batch):
                batch.Add(record);
                break;
            case ConsumeEvent.Record:
                begun[entry.Shard] = [record];
                break;
            case ConsumeEvent.Refused or ConsumeEvent.Lost when begun.Remove(entry.Shard, out var batch):
                unkept.UnionWith(batch);
                break;
            case ConsumeEvent.Checkpointed or ConsumeEvent.Gave or ConsumeEvent.Ended:
                begun.Remove(entry.Shard);
                break;
        }
    }
}
