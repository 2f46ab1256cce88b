namespace Divvy.Consensus.Mvcc;

/// <summary>The part of a <see cref="RangeCursor"/> that reads value tables.</summary>
internal sealed class ValueFetch(TableWalk walk, RangeOperation operation)
{
    private readonly long limit = RangeRules.FetchLimit(operation);
    private readonly List<KeyRecord> records = [];
    private ValueTable? table;

    /// <summary>The records of the current table. Each has the whole limit, because tables are not in key order.
    /// </summary>
    private long fetched;

    /// <summary>All values so far, whatever the limit is.</summary>
    public long Count { get; private set; }

    /// <summary>Reads the next value. False: there is none.</summary>
    public bool TryRead()
    {
        if (!walk.MoveNext())
            return false;
        Count++;
        if (walk.Table != table)
        {
            table = walk.Table;
            fetched = 0;
        }

        if (fetched < limit && walk.ToRecord() is var record && RangeRules.IsWithinBounds(operation, record))
        {
            records.Add(record);
            fetched++;
        }

        return true;
    }

    /// <summary>The first of the values and some keys, in key order, up to the limit.</summary>
    public List<KeyRecord> MergeWith(List<KeyRecord> keys)
    {
        List<KeyRecord> all = [.. keys, .. records];
        if (all.Count > fetched)
            all.Sort(RangeRules.CompareKeys);
        if (all.Count > limit)
            all.RemoveRange((int)limit, all.Count - (int)limit);
        return all;
    }

    public void Release() => walk.Release();
}
