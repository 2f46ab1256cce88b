using Divvy.Consensus.Mvcc.Leases;
using Divvy.Consensus.Packing;

namespace Divvy.Consensus.Mvcc.Hashing;

/// <summary>A hash of the store, computed in pieces at a fixed revision. Members that applied the same log have the
/// same one, regardless of its progress in the physical work of compactions, and whether it lived through the log or
/// was read back from an export. The number is this store's own: etcd's members compute another one for the same
/// contents.
/// <para>What goes in: for each key in order, each record that the store keeps from the compacted revision up to the
/// hashed one, which is the newest at the compacted revision unless that is a tombstone, and all after it. A record
/// goes in as key, mod revision, place within the revision, create revision, version, lease, value. The hash of the
/// whole state begins with the revision, the compacted revision, and of each lease the id, the time to live and the
/// checkpoint. Either hash ends with the sum of the value tables' checksums, unless that is 0. The function is CRC-32C,
/// as for etcd's HashKV.</para>
/// <para>The owner of the store serialises <see cref="Step"/> and <see cref="Release"/> with everything
/// else.</para>
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class HashCursor
{
    private readonly KeySpace keys;
    private readonly RecordWalk walk;
    private readonly TableWalk? values;
    private StateHash hash = new();
    private uint valueSum;
    private bool isPinned;

    internal HashCursor(KeySpace keys, long revision)
    {
        this.keys = keys;
        CompactedRevision = keys.CompactedRevision;
        Revision = revision > 0 ? revision : keys.Revision;
        Outcome = Check(keys, revision);
        walk = new RecordWalk(keys.Index, CompactedRevision, Revision);
        IsDone = Outcome != MvccOutcome.Ok;
        isPinned = !IsDone;
        if (!isPinned)
            return;
        keys.Pins.Add(CompactedRevision);

        // The values are summed as they are now, less what has changed since the revision.
        values = keys.Tables.Walk(KeyRange.From(default));
        foreach (var table in keys.Tables.All)
            valueSum = unchecked(valueSum + table.History.At(Revision) - table.History.At(long.MaxValue));
    }

    /// <summary>Compacted and FutureRevision are etcd's rejections.</summary>
    public MvccOutcome Outcome { get; }

    /// <summary>The revision that is hashed.</summary>
    public long Revision { get; }

    /// <summary>The compacted revision that it is hashed from; two hashes compare only when theirs is the
    /// same.</summary>
    public long CompactedRevision { get; }

    public bool IsDone { get; private set; }

    /// <summary>The hash; meaningful when it is done and the outcome is Ok.</summary>
    public uint Value => hash.Value;

    /// <summary>Hashes so many records more; true when there are more.</summary>
    public bool Step(int maxRecords)
    {
        for (var left = maxRecords; left > 0 && !IsDone; left--)
        {
            if (values?.MoveNext() == true)
            {
                valueSum = unchecked(valueSum + values.Checksum);
                continue;
            }

            IsDone = !walk.Step(out var record);
            if (record is not null)
                Add(record);
            else if (IsDone && valueSum != 0)
                hash.Add(valueSum);
        }
        if (IsDone)
            Release();
        return !IsDone;
    }

    /// <summary>Stops it early, or does nothing.</summary>
    public void Release()
    {
        if (isPinned)
            keys.Pins.Remove(CompactedRevision);
        values?.Release();
        isPinned = false;
        IsDone = true;
    }

    /// <summary>Adds what the whole state has beyond its keys, before these.</summary>
    internal void AddState(IReadOnlyCollection<Lease> leases)
    {
        if (IsDone)
            return;
        valueSum = 0;
        hash.Add(Revision);
        hash.Add(CompactedRevision);
        hash.Add(leases.Count);
        foreach (var lease in leases)
        {
            hash.Add(lease.Id);
            hash.Add(lease.TtlSeconds);
            hash.Add(lease.CheckpointSeconds);
        }
    }

    private static MvccOutcome Check(KeySpace keys, long revision)
    {
        if (revision > 0 && revision < keys.CompactedRevision)
            return MvccOutcome.Compacted;
        return revision > keys.Revision ? MvccOutcome.FutureRevision : MvccOutcome.Ok;
    }

    private void Add(KeyRecord record)
    {
        hash.Add(record.History.Key);
        hash.Add(record.ModRevision);
        hash.Add(record.SubRevision);
        hash.Add(record.CreateRevision);
        hash.Add(record.Version);
        hash.Add(record.Lease);
        hash.Add(record.Octets);
    }
}
