using Divvy.Client.Servers;
using Divvy.Core.Streams;
using Divvy.Simulation.Distribution;
using Divvy.Simulation.Network;
using Divvy.Simulation.Runs;
using Divvy.Simulation.Stores;
using Divvy.Simulation.Streams;
using Divvy.Simulation.World;
using Divvy.Streams.Consuming;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;
using Divvy.Streams.Leases.Distributed;
using Divvy.Streams.Leases.Table;
using Microsoft.Extensions.Logging;

namespace Divvy.Simulation.Consumers;

/// <summary>Where the applications of a run keep their leases: each in a table, or all on one server.</summary>
internal sealed class SimLeaseStores
{
    public static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(3);

    private const string Server = "server";

    private readonly SimWorld world;
    private readonly SortedDictionary<string, SimLeaseService> tables = new(StringComparer.Ordinal);

    public SimLeaseStores(SimWorld world, LeaseStoreKind kind, RunReport report)
    {
        this.world = world;
        if (kind == LeaseStoreKind.Table)
            return;
        Network = new SimNetwork(world);
        var settings = DistributionSettings.Draw(world.Fork("server"), shards: 1);
        var store = new StoreCluster(world, Network, settings.Store, report, members: 1);
        store.StartAll();
        new ServerNode(world.Start(Server), Network, [store.Members[0].Name], settings, (_, _) => null, report).Start();
    }

    /// <summary>Null: the leases are in tables.</summary>
    public SimNetwork? Network { get; }

    public IReadOnlyList<SimLeaseService> Tables => [.. tables.Values];

    public ILeaseStore Open(SimProcess process, StreamConsumerOptions options, IKinesisClient kinesis, ILoggerFactory logs)
    {
        List<StreamIdentity> streams = [.. options.Streams.Select(name => new StreamIdentity(name) { IsUnidentified = options.Streams.Count > 1 })];
        if (Network is not null)
        {
            var distributed = new DistributedLeaseStoreOptions
            {
                Servers = [new Uri($"http://{Server}")],
                Namespace = options.ApplicationName,
                WorkerId = options.WorkerId,
                Streams = streams,
                Shards = kinesis,
                LeaseDuration = LeaseDuration,
                TimeProvider = process.Clock,
                Dice = ProcessRandom.Of(process),
            };
            return new DistributedLeaseStore(distributed, new ServerChannels([new SimChannel(Network, process, Server)]), logs);
        }

        if (!tables.TryGetValue(options.ApplicationName, out var service))
            tables[options.ApplicationName] = service = new SimLeaseService(world);
        var table = new TableLeaseStoreOptions
        {
            ApplicationName = options.ApplicationName,
            WorkerId = options.WorkerId,
            Streams = streams,
            Shards = kinesis,
            DynamoDb = null!,
            LeaseDuration = LeaseDuration,
            PollInterval = LeaseDuration / 6,
            LeaveGrace = LeaseDuration / 2,
            ShardSyncInterval = LeaseDuration,
            CleanupInterval = LeaseDuration * 3,
            TimeProvider = process.Clock,
        };
        var incarnation = $"{process.Name}#{process.Incarnation}";
        return new TableLeaseStore(table, new SimLeaseTable(service, process), incarnation, new Logger<TableLeaseStore>(logs));
    }
}
