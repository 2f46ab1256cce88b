using System.Runtime.InteropServices;

namespace Divvy.Consensus.Mvcc;

/// <summary>The keys at every revision since the last compaction: the index, the log of changes, and the one place
/// that changes both. A writing request opens a revision, changes keys, and closes it.</summary>
internal sealed class KeySpace
{
    private readonly LeaseBook leases;
    private readonly List<KeyRecord> changes = [];
    private bool isOpen;

    public KeySpace(LeaseBook leases)
        : this(leases, new KeyIndex(), new RevisionLog(), new MvccCounters())
    {
    }

    /// <summary>Takes over what was read back from an export.</summary>
    public KeySpace(LeaseBook leases, KeyIndex index, RevisionLog log, MvccCounters counters)
    {
        this.leases = leases;
        Index = index;
        Log = log;
        Counters = counters;
        Compaction = new Compaction(index, log, Pins, counters);
    }

    public KeyIndex Index { get; }

    public RevisionLog Log { get; }

    public MvccCounters Counters { get; }

    public RevisionPins Pins { get; } = new();

    /// <summary>The values, which operations reach as if they were keys.</summary>
    public ValueTables Tables { get; init; } = new();

    public Compaction Compaction { get; }

    /// <summary>The last closed revision. A fresh store is at 1, as etcd's is.</summary>
    public long Revision { get; private set; } = 1;

    public long CompactedRevision => Compaction.Revision;

    /// <summary>What a read inside a writing request sees: its own changes too.</summary>
    public long VisibleRevision => isOpen && changes.Count > 0 ? Revision + 1 : Revision;

    /// <summary>The changes of the open revision or, after it was closed, of that one; until the next
    /// command.</summary>
    public IReadOnlyList<KeyRecord> Changes => changes;

    public void Load(long revision, long compactedRevision)
    {
        Revision = revision;
        Compaction.Load(compactedRevision);
    }

    /// <summary>Passes over revisions that change nothing.</summary>
    public void Skip(long revisions) => Revision = checked(Revision + revisions);

    public void BeginRevision()
    {
        changes.Clear();
        isOpen = true;
    }

    /// <summary>Closes the revision if anything changed.</summary>
    public void EndRevision()
    {
        isOpen = false;
        if (changes.Count > 0)
            Revision++;
    }

    public KeyRecord? Live(ReadOnlyMemory<byte> key) => Index.Find(key.Span)?.Live ?? Tables.Read(key.Span);

    /// <summary>A key as it was at a revision, or a value as it is now.</summary>
    public KeyRecord? At(ReadOnlySpan<byte> key, long revision) => Index.Find(key)?.At(revision) ?? Tables.Read(key);

    /// <summary>Whether a read at an earlier revision would need values that have changed since.</summary>
    public bool LacksHistory(KeyRange range, long revision) =>
        revision > 0 && revision < Revision && Tables.HaveChanged(range, revision);

    /// <inheritdoc cref="LacksHistory(KeyRange, long)"/>
    public bool LacksHistory(ReadOnlySpan<byte> key, long revision) =>
        revision < Revision && Tables.Locate(key)?.Table.History.LastRevision > revision;

    /// <summary>Puts a key and returns the record that was replaced; null when the key did not exist.</summary>
    public KeyRecord? Put(PutOperation put)
    {
        if (Tables.Locate(put.Key.Span) is var (table, key))
            return PutValue(table, key, put);

        var history = Index.GetOrAdd(put.Key.Span);
        var live = history.Live;
        var revision = Revision + 1;
        var record = new KeyRecord(history, revision, changes.Count)
        {
            Octets = put.IgnoreValue && live is not null ? live.Octets : Own(put.Value),
            CreateRevision = live?.CreateRevision ?? revision,
            Version = (live?.Version ?? 0) + 1,
            Lease = put.IgnoreLease && live is not null ? live.Lease : put.Lease,
        };
        Counters.Puts++;
        Append(record);
        return live;
    }

    /// <summary>Appends a record from another store, outside any revision.</summary>
    public void Restore(KeyRecord record)
    {
        Append(record);
        changes.Clear();
    }

    /// <summary>Deletes what exists of a range, in key order, and returns how many keys that were.</summary>
    public long Delete(KeyRange range)
    {
        var values = Tables.Delete(range, Revision + 1);
        Counters.Deletes += values;
        return values + DeleteKeys(range);
    }

    /// <summary>Visits the keys of a range as they were at a revision, in order, until the visitor returns false.
    /// </summary>
    public void VisitKeys(KeyRange range, long revision, Func<KeyRecord, bool> visitor) =>
        Index.Visit(range, history => history.At(revision) is not { } record || visitor(record));

    /// <summary>Visits the keys and then the values of a range, until the visitor returns false.</summary>
    public void Visit(KeyRange range, long revision, Func<KeyRecord, bool> visitor)
    {
        var wantsMore = true;
        VisitKeys(range, revision, record => wantsMore = visitor(record));
        var values = Tables.Walk(range);
        while (wantsMore && values?.MoveNext() == true)
            wantsMore = visitor(values.ToRecord());
        values?.Release();
    }

    private KeyRecord? PutValue(ValueTable table, byte[] key, PutOperation put)
    {
        var unmoved = Index.Find(put.Key.Span)?.Live;
        var live = unmoved ?? table.Find(key);
        if (unmoved is not null)
            Delete(unmoved);

        table.Set(key, put.IgnoreValue && live is not null ? live.Value : put.Value);
        table.NoteChanges(Revision + 1);
        Counters.Puts++;
        return live;
    }

    private long DeleteKeys(KeyRange range)
    {
        if (range.Kind == KeyRangeKind.Single)
            return Index.Find(range.Start.Span) is { Live: { } only } ? Delete(only) : 0;
        var deleted = 0L;
        // A tombstone adds to a history and leaves the index as it is, so the walk goes on undisturbed.
        var walk = new KeyWalk(Index, range);
        while (walk.MoveNext())
        {
            if (walk.Current.ToHistory().Live is { } live)
                deleted += Delete(live);
        }
        return deleted;
    }

    /// <summary>A value's bytes in an array of their own. A slice would keep all of the message alive that it came
    /// in, so it is copied; a whole array is taken as it is.</summary>
    private static byte[] Own(ReadOnlyMemory<byte> value) =>
        MemoryMarshal.TryGetArray(value, out var segment) && segment.Count == segment.Array!.Length
            ? segment.Array
            : value.ToArray();

    private int Delete(KeyRecord live)
    {
        Counters.Deletes++;
        Append(new KeyRecord(Index.GetOrAdd(live.Key.Span), Revision + 1, changes.Count));
        return 1;
    }

    private void Append(KeyRecord record)
    {
        var before = record.History.Live;
        leases.Move(record.History.Key, before?.Lease ?? 0, record.Lease);
        Counters.Keys += (record.IsTombstone ? 0 : 1) - (before is null ? 0 : 1);
        Counters.BytesInUse += (record.IsTombstone ? 0 : record.EstimatedBytes) - (before?.EstimatedBytes ?? 0);
        record.History.Append(record);
        Log.Append(record);
        changes.Add(record);
        Counters.Records++;
        Counters.Bytes += record.EstimatedBytes;
    }
}
