namespace Divvy.Consensus.Mvcc.Export;

/// <summary>Builds a store from leases and then from records in the order of their revisions, which is how etcd keeps
/// them. Whatever does not fit together is rejected with an <see cref="InvalidDataException"/>.</summary>
internal sealed class ChangeImport
{
    /// <summary>Leaves room for any number of later revisions and bumps.</summary>
    private const long MaxRevision = long.MaxValue / 2;

    private readonly LeaseBook leases = new(new MvccOptions().MinLeaseTtlSeconds);
    private readonly KeySpace keys;
    private readonly long compacted;
    private long revision = 1;
    private int changes;

    /// <param name="compacted">The compacted revision, or -1. Older records that it supersedes are dropped.</param>
    public ChangeImport(long compacted)
    {
        Require(compacted is >= -1 and <= MaxRevision, $"it is compacted to revision {compacted}");
        (keys, this.compacted) = (new(leases, new KeyIndex { Packs = false }, new(), new()), compacted);
    }

    public void AddLease(long id, long ttlSeconds, long remainingSeconds)
    {
        var isValid = id != 0 && ttlSeconds is > 0 and <= LeaseBook.MaxTtlSeconds
            && remainingSeconds is >= 0 and <= LeaseBook.MaxTtlSeconds;
        Require(isValid && leases.TryLoad(id, ttlSeconds, remainingSeconds), $"lease {id:x} is invalid");
    }

    public void AddDeletion(ReadOnlySpan<byte> key, long modRevision) => keys.Restore(Begin(key, modRevision, default));

    public void AddPut(ReadOnlySpan<byte> key, long modRevision, Content content)
    {
        if (content.Version < 1 || content.CreateRevision < 1 || content.CreateRevision > modRevision)
            throw new InvalidDataException($"a key of revision {modRevision} has an impossible version or creation");
        keys.Restore(Begin(key, modRevision, content));
    }

    public MvccStore Finish()
    {
        keys.Load(Math.Max(revision, compacted), compactedRevision: -1);
        keys.Compaction.CompactTo(compacted);
        keys.Compaction.Step(int.MaxValue);
        var orphans = new List<KeyRecord>();
        keys.Visit(KeyRange.From(default), keys.Revision, record =>
        {
            if (record.Lease != 0 && leases.Find(record.Lease) is null)
                orphans.Add(record);
            return true;
        });
        // etcd keeps a key whose lease is missing, and never expires it. A lease with the longest TTL does the same.
        foreach (var record in orphans)
        {
            leases.TryLoad(record.Lease, LeaseBook.MaxTtlSeconds, checkpointSeconds: 0);
            leases.Move(record.History.Key, from: 0, record.Lease);
        }
        return new MvccStore(leases, keys, appliedIndex: 0);
    }

    private static void Require(bool holds, string what)
    {
        if (!holds)
            throw new InvalidDataException(what);
    }

    /// <summary>The changes of a revision are numbered again, because a compaction leaves gaps among them.</summary>
    private KeyRecord Begin(ReadOnlySpan<byte> key, long modRevision, Content content)
    {
        if (modRevision < Math.Max(revision, 2) || modRevision > Math.Max(revision, compacted) + 1)
            throw new InvalidDataException($"revision {modRevision} follows revision {revision}");
        changes = modRevision == revision ? changes + 1 : 0;
        revision = modRevision;
        return new KeyRecord(keys.Index.GetOrAdd(key), modRevision, changes)
        {
            CreateRevision = content.CreateRevision,
            Version = content.Version,
            Lease = content.Lease,
            Octets = content.Value ?? [],
        };
    }

    /// <summary>What a put has left besides its key and revision.</summary>
    public readonly record struct Content(long CreateRevision, long Version, long Lease, byte[]? Value);
}
