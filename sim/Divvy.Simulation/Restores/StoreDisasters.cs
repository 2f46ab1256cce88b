using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Divvy.Simulation.Disks;
using Divvy.Simulation.Network;
using Divvy.Simulation.Stores;
using Divvy.Simulation.World;
using Divvy.Store;
using Divvy.Store.Disk;
using Divvy.Store.Node;
using Divvy.Store.Recovery;
using Divvy.Store.Snapshots;
using Divvy.Store.Wal;

namespace Divvy.Simulation.Restores;

/// <summary>What an operator does with backups and data directories, by the product's own code.</summary>
internal static class StoreDisasters
{
    private const string Backup = "backup.db";

    /// <summary>Downloads a snapshot, as <c>divvy store snapshot save</c> does.</summary>
    public static async Task<IDisk> BackUpAsync(StoreCluster store, SimProcess tool)
    {
        var disk = new Platter("backups", store.World.Fork($"backup at {store.World.Now}")).Mount(tool, "backups");
        using var file = disk.Create(Backup, 0);
        var channel = new SimChannel(store.Network, tool, store.Members[0].Name);
        await foreach (var piece in channel.ServerStreamAsync(EtcdMethods.Snapshot, new SnapshotRequest()))
            file.Write(file.Length, piece.Blob.Span);
        return disk;
    }

    /// <summary>Restores the backup onto the empty disks of all members of a new cluster.</summary>
    public static void Restore(IDisk backup, StoreCluster store, SimProcess tool, long bumpRevision)
    {
        foreach (var member in store.Members)
        {
            var options = OptionsOf(store, member);
            var (head, state) = SnapshotFile.Load(backup, Backup, options.WatchLimits);
            using var disks = DisksOf(member, tool);
            Restoring.Restore(head, state, disks, options, bumpRevision);
        }
    }

    /// <summary>Copies a survivor's directory to the only member of a new cluster, and recovers it there.</summary>
    public static void Recover(StoreMember survivor, StoreCluster store, SimProcess tool, long bumpRevision)
    {
        var member = store.Members.Single();
        foreach (var folder in new[] { StoreMember.LogFolder, StoreMember.SnapshotFolder })
        {
            using var from = survivor.Platter.Mount(tool, folder);
            using var to = member.Platter.Mount(tool, folder);
            foreach (var name in from.List())
            {
                using var source = from.Open(name);
                var content = new byte[source.Length];
                source.Read(0, content);
                using var copy = to.Create(name, 0);
                copy.Write(0, content);
                copy.Flush();
            }

            to.SyncFolder();
        }

        using var disks = DisksOf(member, tool);
        ForcedCluster.Make(disks, OptionsOf(store, member), bumpRevision);
    }

    private static MemberDisks DisksOf(StoreMember member, SimProcess tool) => MemberDisks.Of(
        member.Platter.Mount(tool, StoreMember.LogFolder), member.Platter.Mount(tool, StoreMember.SnapshotFolder));

    private static EmbeddedStoreOptions OptionsOf(StoreCluster store, StoreMember member) => new()
    {
        Name = member.Name,
        InitialCluster = store.Founders,
        Wal = new WalOptions { SegmentSize = store.Shape.SegmentSize },
    };
}
