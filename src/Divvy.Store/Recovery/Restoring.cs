using Divvy.Consensus.Raft.Membership;
using Divvy.Consensus.State;
using Divvy.Store.Disk;
using Divvy.Store.Node;
using Divvy.Store.Snapshots;
using Divvy.Store.Wal;

namespace Divvy.Store.Recovery;

/// <summary>
/// Makes the data folder of a member of a new cluster from a kept snapshot. Every member restores the same file with
/// the same list of members, and all then begin at the same entry with the same state.
/// <para>The ids are derived from the list, the token and the snapshot: members of the old cluster, and members that
/// somebody starts on empty folders with the same list, are of another cluster and are refused. The entry is not the
/// one that empty members begin at, so a folder that a crash left half made is not taken for a new one.</para>
/// <para>A single member need not agree with others, so each of its restores gets new ids. For several, see
/// <see cref="RestoredMember"/>.</para>
/// </summary>
internal static class Restoring
{
    /// <exception cref="SnapshotDamagedException">The snapshot is not as it was written.</exception>
    /// <exception cref="DiskException">The folder is not empty, or cannot be written.</exception>
    public static StoreIdentity Restore(
        string path,
        EmbeddedStoreOptions options,
        long bumpRevision,
        Action<double>? progress,
        bool skipsHashCheck,
        IRestorePause? pause)
    {
        var folder = options.DataDirectory!;
        if (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any())
        {
            throw new DiskException(
                $"{Path.GetFullPath(folder)} is not empty: restore into a directory that does not exist yet, and remove"
                + " the old one when the new one works");
        }

        var (head, state) = Backups.Load(path, options.WatchLimits, progress, skipsHashCheck);
        using var disks = MemberDisks.Open(folder);
        var mark = Path.Combine(folder, MemberDisks.RestoreMark);
        File.Create(mark).Dispose();
        DiskSync.SyncDirectory(folder);
        var isAlone = options.InitialCluster.Count <= 1;
        var own = isAlone ? options with { ClusterToken = $"{options.ClusterToken}/{Guid.NewGuid():N}" } : options;
        var identity = Restore(head, state, disks, own, bumpRevision, pause);
        File.Delete(mark);
        DiskSync.SyncDirectory(folder);
        return identity;
    }

    public static StoreIdentity Restore(
        SnapshotHead head,
        StateMachine state,
        MemberDisks disks,
        EmbeddedStoreOptions options,
        long bumpRevision,
        IRestorePause? pause = null)
    {
        RestoreFence.Apply(state.Mvcc, bumpRevision, pause);
        var described = Describe(options, head, bumpRevision, isPaused: pause is not null);
        var identity = described.Identity;
        state.Members.Load(DurableMember.FoundersOf(described, identity), []);
        // Alarms were about the old members; what is still wrong is found again.
        foreach (var alarm in state.Alarms.All.ToList())
            state.Alarms.Apply(new AlarmCommand(alarm, Raise: false));
        state.Load(DurableMember.Restored, MembershipState.Of([.. state.Members.All.Select(member => member.Id)]));
        var capture = new StateCapture(identity.ClusterId, state);
        SnapshotWriter.Write(disks.Snapshots!, capture, static step => step());
        using var log = WriteAheadLog.Create(
            disks.Wal!, new WalIdentity(identity.ClusterId, identity.MemberId), options.Wal);
        return identity;
    }

    private static EmbeddedStoreOptions Describe(
        EmbeddedStoreOptions options, SnapshotHead head, long bumpRevision, bool isPaused)
    {
        // Members with another bump or pause, or of a version without the fence, have another state and are rejected.
        var bump = bumpRevision > 0 ? $"/{bumpRevision}" : "";
        var paused = isPaused ? "/paused" : "";
        var members = options.InitialCluster.Count > 0
            ? options.InitialCluster
            : [new InitialMember(options.Name, options.AdvertisePeerUrls)];
        return options with
        {
            InitialCluster = members,
            ClusterToken = $"{options.ClusterToken}/{head.ClusterId:x}/{head.Snapshot.Last}/fenced{bump}{paused}",
        };
    }
}
