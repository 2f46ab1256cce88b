using Divvy.Store.Disk;
using Divvy.Store.Snapshots;

namespace Divvy.Store.Node;

/// <summary>The folders of a member: <c>member/wal</c> and <c>member/snap</c> in its data folder. A member in memory
/// has none.</summary>
internal sealed class MemberDisks : IDisposable
{
    /// <summary>A file that exists while a restore writes. What an unfinished one leaves would otherwise start as a
    /// new, empty store.</summary>
    public const string RestoreMark = "restoring";

    public static readonly MemberDisks None = new();

    private MemberDisks()
    {
    }

    private MemberDisks(IDisk wal, IDisk snapshots)
    {
        Wal = wal;
        Snapshots = new SnapshotFolder(snapshots);
    }

    public IDisk? Wal { get; }

    public SnapshotFolder? Snapshots { get; }

    /// <exception cref="DiskException">A folder cannot be made or written, or another process holds it.</exception>
    public static MemberDisks Open(string dataDirectory, bool hidesWrites = false)
    {
        // etcd's folders have the same names, and its database would be swept away as an unfinished snapshot.
        if (File.Exists(Path.Combine(dataDirectory, "member", "snap", "db")))
        {
            throw new DiskException(
                $"{dataDirectory} holds the data of an etcd, which this store cannot read: save a snapshot with"
                + " 'etcdctl snapshot save', and restore it into another directory with 'divvy store restore'");
        }

        if (File.Exists(Path.Combine(dataDirectory, RestoreMark)))
            throw new DiskException($"the restore into {dataDirectory} did not finish: empty it, and restore again");

        var wal = new PhysicalDisk(Path.Combine(dataDirectory, "member", "wal"));
        PhysicalDisk? snapshots = null;
        try
        {
            snapshots = new PhysicalDisk(Path.Combine(dataDirectory, "member", "snap"), wal);
            if (hidesWrites)
            {
                wal.HideWrites();
                snapshots.HideWrites();
            }

            return new MemberDisks(wal, snapshots);
        }
        catch
        {
            snapshots?.Dispose();
            wal.Dispose();
            throw;
        }
    }

    /// <summary>Uses folders that the caller made.</summary>
    public static MemberDisks Of(IDisk wal, IDisk snapshots) => new(wal, snapshots);

    public void Dispose()
    {
        Wal?.Dispose();
        Snapshots?.Disk.Dispose();
    }
}
