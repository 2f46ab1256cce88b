namespace Divvy.Consensus.Mvcc;

/// <summary>A walk, in key order, over the records that the store keeps from a compacted revision up to a later one.
/// It may pause between steps while the compacted revision is pinned.</summary>
internal sealed class RecordWalk(KeyIndex keys, long compacted, long revision)
{
    private KeyWalk walk = new(keys, KeyRange.From(default));
    private KeyHistory? history;
    private (long Mod, int Sub) last;

    /// <summary>Takes the next record, or passes a key that has no more and gives null; false at the end.</summary>
    public bool Step(out KeyRecord? record)
    {
        record = null;
        if (history is null)
        {
            if (!walk.MoveNext())
                return false;
            history = walk.Current.ToHistory();
            last = (0, 0);
        }
        var index = last.Mod == 0 ? history.FirstKept(compacted) : history.FirstAfter(last.Mod, last.Sub);
        if (index == history.Count || history[index].ModRevision > revision)
        {
            history = null;
            return true;
        }
        record = history[index];
        last = (record.ModRevision, record.SubRevision);
        return true;
    }
}
