using Divvy.Store.Disk;
using Divvy.Store.Node;
using Divvy.Store.Snapshots;

namespace Divvy.Store.Recovery;

/// <summary>What an operator does to data directories while no server runs on them: look at a kept snapshot, make
/// directories from it, and make a cluster of the one member that is left.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StoreRecovery
{
    /// <summary>The most that the revision can be raised by at a time.</summary>
    public const long MaxRevisionBump = 1_000_000_000_000;

    /// <summary>Reads and checks a snapshot of this store or of etcd, as the Maintenance API sent it. One of this
    /// store can also be a file from a data directory.</summary>
    /// <exception cref="SnapshotDamagedException">It is not as it was written; names the file.</exception>
    /// <exception cref="DiskException">It cannot be opened, or it is of etcd and has no checksum.</exception>
    public static SnapshotSummary Inspect(string path) => Inspect(path, null);

    internal static SnapshotSummary Inspect(string path, Action<double>? progress, bool skipsHashCheck = false)
    {
        var options = new EmbeddedStoreOptions();
        var (head, state) = Backups.Load(path, options.WatchLimits, progress, skipsHashCheck);
        var data = state.Mvcc.Statistics();
        var byUseOfDatabase = StoredNamespace.FindAll(state.Mvcc).ToLookup(space => space.IsInDatabase(state.Mvcc));
        return new SnapshotSummary(
            head.ClusterId,
            head.Snapshot.Last.Term.Value,
            head.Snapshot.Last.Index.Value,
            state.Mvcc.Revision,
            state.Mvcc.CompactedRevision,
            data.Keys,
            data.Records,
            data.Leases,
            state.Auth.Users.Count,
            state.Auth.IsEnabled,
            [.. state.Members.All.Select(member => member.Name.Length > 0 ? member.Name : $"{member.Id}")],
            new FileInfo(path).Length)
        {
            IsVerified = Backups.CanVerify(path),
            Values = byUseOfDatabase[false].Sum(space => space.CountValues(state.Mvcc)),
            NamespacesInDatabase = [.. byUseOfDatabase[true].Select(space => space.Name)],
        };
    }

    /// <summary>Makes the data directory of a member of a new cluster. Each member restores the same snapshot with the
    /// same members; keys, their history, leases, users and roles are those of the snapshot, and revisions continue
    /// from it. The sessions of Divvy's instances expire, and the servers raise all generations when they start.
    /// </summary>
    /// <param name="path">The snapshot.</param>
    /// <param name="options">Name, data directory and members (<see cref="EmbeddedStoreOptions.InitialCluster"/>; none:
    /// this one alone) of the new cluster.</param>
    /// <returns>The ids of the new cluster and of this member.</returns>
    /// <exception cref="SnapshotDamagedException">It is not as it was written; names the file.</exception>
    /// <exception cref="DiskException">The directory is not empty, or cannot be written.</exception>
    /// <exception cref="ArgumentException">The options name no data directory, or are invalid.</exception>
    public static (ulong ClusterId, ulong MemberId) Restore(string path, EmbeddedStoreOptions options) =>
        Restore(path, options, bumpRevision: 0);

    /// <summary>The same, with the revision raised by <paramref name="bumpRevision"/> and all history marked as
    /// compacted, so that clients never see a revision twice and watchers read from scratch. 0: neither is done. Every
    /// member needs the same value.</summary>
    public static (ulong ClusterId, ulong MemberId) Restore(
        string path, EmbeddedStoreOptions options, long bumpRevision) => Restore(path, options, bumpRevision, null);

    internal static (ulong ClusterId, ulong MemberId) Restore(
        string path,
        EmbeddedStoreOptions options,
        long bumpRevision,
        Action<double>? progress,
        bool skipsHashCheck = false,
        IRestorePause? pause = null)
    {
        Require(options, bumpRevision);
        if (options.InitialCluster.Count > 0 && options.InitialCluster.Count(one => one.Name == options.Name) != 1)
            throw new ArgumentException($"the members must name this one, '{options.Name}', once", nameof(options));
        var identity = Restoring.Restore(path, options, bumpRevision, progress, skipsHashCheck, pause);
        return (identity.ClusterId, identity.MemberId);
    }

    /// <summary>Makes the member of a data directory a cluster of its own, after the majority of its cluster was lost
    /// permanently. Writes that it never received are gone. The directories of the other members must never be started
    /// again. Sessions expire and generations are raised, as after a restore.</summary>
    /// <exception cref="IOException">The directory is in use, damaged, or holds no member.</exception>
    /// <exception cref="ArgumentException">The options name no data directory.</exception>
    public static RecoveredMember ForceNewCluster(EmbeddedStoreOptions options) =>
        ForceNewCluster(options, bumpRevision: 0);

    /// <summary>The same, with the revision raised by <paramref name="bumpRevision"/> and all history marked as
    /// compacted. 0: neither is done.</summary>
    public static RecoveredMember ForceNewCluster(EmbeddedStoreOptions options, long bumpRevision) =>
        ForceNewCluster(options, bumpRevision, null);

    internal static RecoveredMember ForceNewCluster(
        EmbeddedStoreOptions options, long bumpRevision, IRestorePause? pause)
    {
        Require(options, bumpRevision);
        if (!EmbeddedStore.HoldsMember(options.DataDirectory!))
            throw new DiskException($"{Path.GetFullPath(options.DataDirectory!)} holds no member of a store");
        using var disks = MemberDisks.Open(options.DataDirectory!);
        return ForcedCluster.Make(disks, options, bumpRevision, pause);
    }

    private static void Require(EmbeddedStoreOptions options, long bumpRevision)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(bumpRevision);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bumpRevision, MaxRevisionBump);
        if (options.DataDirectory is null)
            throw new ArgumentException($"{nameof(options.DataDirectory)} is missing", nameof(options));
    }
}
