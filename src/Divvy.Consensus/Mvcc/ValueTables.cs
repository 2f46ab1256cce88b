namespace Divvy.Consensus.Mvcc;

/// <summary>The value tables of a store, and what etcd's operations do to them. A table is never removed.</summary>
internal sealed class ValueTables
{
    /// <summary>In the order of their creation. If two could hold a key, the first does.</summary>
    private readonly List<ValueTable> tables = [];

    public IReadOnlyList<ValueTable> All => tables;

    public long ValueCount => tables.Sum(static table => table.Count);

    /// <inheritdoc cref="ValueTable.Bytes"/>
    public long Bytes
    {
        get
        {
            var bytes = 0L;
            foreach (var table in tables)
                bytes += table.Bytes;
            return bytes;
        }
    }

    public ValueTable? Find(ReadOnlySpan<byte> prefix)
    {
        foreach (var table in tables)
        {
            if (prefix.SequenceEqual(table.Keys.Prefix))
                return table;
        }

        return null;
    }

    public ValueTable GetOrAdd(ReadOnlySpan<byte> prefix)
    {
        if (Find(prefix) is { } known)
            return known;
        tables.Add(new ValueTable(prefix.ToArray()));
        return tables[^1];
    }

    /// <summary>Only for a store that is being converted, outside any log.</summary>
    public void Clear() => tables.Clear();

    /// <summary>The table that takes an etcd key, and its key there. Null: it is an ordinary key.</summary>
    public (ValueTable Table, byte[] Key)? Locate(ReadOnlySpan<byte> etcdKey)
    {
        foreach (var table in tables)
        {
            if (table.Keys.FromEtcd(etcdKey) is { } key)
                return (table, key);
        }

        return null;
    }

    public KeyRecord? Read(ReadOnlySpan<byte> etcdKey) => Locate(etcdKey) is var (table, key) ? table.Find(key) : null;

    /// <summary>Begins to read the values of a range as they are now. Null: it reaches no table.</summary>
    public TableWalk? Walk(KeyRange range)
    {
        TableWalk? walk = null;
        foreach (var table in tables)
        {
            if (table.Keys.BoundsOf(range) is not var (first, end))
                continue;
            walk ??= new TableWalk();
            walk.Add(table, first, end);
        }

        return walk;
    }

    /// <summary>Deletes the values of a range in a revision, and returns how many there were.</summary>
    public long Delete(KeyRange range, long revision)
    {
        var deleted = 0L;
        foreach (var table in tables)
        {
            var count = table.Keys.BoundsOf(range) is var (first, end) ? table.Remove(first, end) : 0;
            if (count > 0)
                table.NoteChanges(revision);
            deleted += count;
        }

        return deleted;
    }

    /// <summary>Whether a table that a range reaches has changed after a revision.</summary>
    public bool HaveChanged(KeyRange range, long revision)
    {
        foreach (var table in tables)
        {
            if (table.History.LastRevision > revision && table.Keys.BoundsOf(range) is not null)
                return true;
        }

        return false;
    }

    /// <summary>Whether a range can have values of a table.</summary>
    public bool Overlap(KeyRange range)
    {
        foreach (var table in tables)
        {
            if (table.Keys.BoundsOf(range) is not null)
                return true;
        }

        return false;
    }

    /// <summary>Whether an operation filters or compares values by revision or version, which they do not have. A
    /// compare with 0 only asks whether a value exists.</summary>
    public bool LackRevisionsFor(MvccOperation operation) => tables.Count > 0 && operation switch
    {
        RangeOperation range => range.FiltersByRevision && Overlap(range.Keys),
        TxnOperation txn => txn.Compares.Any(LackRevisionsFor) || txn.Success.Concat(txn.Failure).Any(LackRevisionsFor),
        _ => false,
    };

    private bool LackRevisionsFor(TxnCompare compare) =>
        compare is { Target: not (CompareTarget.Value or CompareTarget.Lease), Number: not 0 } && Overlap(compare.Keys);
}
