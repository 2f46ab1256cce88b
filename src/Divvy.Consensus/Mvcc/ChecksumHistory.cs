using Divvy.Consensus.Packing;

namespace Divvy.Consensus.Mvcc;

/// <summary>The checksum of a <see cref="ValueTable"/> at each revision that is not compacted. Members compare their
/// data at one revision while writes continue, and the values themselves have no history.</summary>
internal sealed class ChecksumHistory
{
    /// <summary>By revision.</summary>
    private readonly List<(long Revision, uint Checksum)> changes = [];

    /// <summary>The revision of the last change; 0: there was none.</summary>
    public long LastRevision => changes.Count > 0 ? changes[^1].Revision : 0;

    public uint At(long revision) => IndexAt(revision) is >= 0 and var index ? changes[index].Checksum : 0;

    public void Add(long revision, uint checksum)
    {
        if (revision == LastRevision)
            changes.RemoveAt(changes.Count - 1);
        changes.Add((revision, checksum));
    }

    /// <summary>Forgets what no revision from this one on needs.</summary>
    public void Compact(long revision) => changes.RemoveRange(0, Math.Max(0, IndexAt(revision)));

    /// <summary>The number of changes, and of each its revision and checksum.</summary>
    public byte[] Encode()
    {
        var writer = new PackedWriter();
        writer.Count(changes.Count);
        foreach (var (revision, checksum) in changes)
        {
            writer.Count(revision);
            writer.Count(checksum);
        }

        return writer.ToArray();
    }

    /// <summary>Adds the changes that <see cref="Encode"/> has written.</summary>
    /// <exception cref="InvalidDataException">They are damaged.</exception>
    public void Read(ref PackedReader reader)
    {
        for (var left = reader.Count(); left > 0; left--)
        {
            var revision = reader.AtMost(long.MaxValue);
            if (revision <= LastRevision)
                throw new InvalidDataException($"the checksums of a table are out of order at revision {revision}");
            changes.Add((revision, (uint)reader.AtMost(uint.MaxValue)));
        }
    }

    private int IndexAt(long revision) => changes.FindLastIndex(change => change.Revision <= revision);
}
