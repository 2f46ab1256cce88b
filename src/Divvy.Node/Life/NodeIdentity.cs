using Divvy.Node.Clustering;
using Divvy.Node.Discovery;
using Divvy.Server;
using Divvy.Store.Disk;

namespace Divvy.Node.Life;

/// <summary>A node's card, whose record is on disk before it is shown. One writer, any readers.</summary>
internal sealed class NodeIdentity
{
    public const string FileName = "node.json";
    private const string NewFileName = "node.json.new";

    private readonly INodeWorld world;
    private volatile NodeCard card;
    private volatile bool stops;
    private volatile bool serves;
    private volatile string? via;
    private volatile IReadOnlyList<ulong>? rivals;

    /// <exception cref="ShardServerException">The record is damaged, or of another service.</exception>
    public NodeIdentity(NodeConfig config, INodeWorld world)
    {
        this.world = world;
        var record = (world.Disk is { } disk ? Load(disk) : null) ?? new NodeRecord(config.Service, DrawDisk());
        if (record.Service != config.Service)
        {
            throw new ShardServerException(
                ServerProblem.Setting,
                $"{world.Disk?.Place} holds a node of '{record.Service}', not of '{config.Service}': choose another.");
        }

        card = new NodeCard(config.Name, config.Address, world.Time.GetUtcNow().ToUnixTimeMilliseconds(), record)
        {
            Home = config.Home,
            Zone = config.Zone,
            MaxMembers = config.MaxMembers,
            NeverMember = config.NeverMember,
            Peers = config is { Database: null, Discovery: StaticDiscovery list } ? PeerList.Of(list.Addresses) : null,
        };
        Save(record);
        if (record.Member != 0 && !world.HoldsMember)
            Renew();
    }

    public NodeCard Card => card with { Stops = stops, Serves = serves, Via = via, Rivals = rivals };

    public NodeRecord Record => card.Record;

    public void Enter(NodePhase phase) => card = card with { Phase = phase };

    /// <summary>Shows from now on that the node stops. Any thread may call this.</summary>
    public void AnnounceStop() => stops = true;

    /// <summary>See <see cref="NodeCard.Serves"/>. Any thread may call this.</summary>
    public void ShowServes(bool value) => serves = value;

    /// <summary>See <see cref="NodeCard.Via"/>. Any thread may call this.</summary>
    public void ShowVia(string? member) => via = member;

    /// <summary>See <see cref="NodeCard.Rivals"/>. Any thread may call this.</summary>
    public void ShowRivals(IReadOnlyList<ulong>? clusters) => rivals = clusters;

    public void Keep(NodeRecord record)
    {
        if (record == Record)
            return;
        Save(record);
        card = card with { Record = record };
    }

    /// <summary>Becomes a new node for the same cluster.</summary>
    public void Renew() => Keep(Record with { Disk = DrawDisk(), Member = 0, Founds = false, Pledge = null });

    /// <summary>Becomes a new node for the cluster that holds the database.</summary>
    public void Renew(string lease, bool bootstraps) =>
        Keep(new(Record.Service, DrawDisk()) { Lease = lease, Founds = bootstraps });

    private ulong DrawDisk() => (ulong)world.Random.NextInt64(1, long.MaxValue);

    private static NodeRecord? Load(IDisk disk)
    {
        if (!disk.List().Contains(FileName))
            return null;
        using var file = disk.Open(FileName);
        var bytes = new byte[Math.Min(file.Length, NodeJson.MaxBytes)];
        file.Read(0, bytes);
        return NodeJson.ReadRecord(bytes) ?? throw new ShardServerException(
            ServerProblem.Disk,
            $"{Path.Combine(disk.Place, FileName)} is damaged: delete that file, and start the node again while"
            + " the others run.");
    }

    private void Save(NodeRecord record)
    {
        if (world.Disk is not { } disk)
            return;
        using (var file = disk.Create(NewFileName, 0))
        {
            file.Write(0, NodeJson.Write(record));
            file.Flush();
        }

        disk.Rename(NewFileName, FileName);
        disk.SyncFolder();
    }
}
