using Divvy.Core.Keys;
using Divvy.Simulation.Distribution;
using Divvy.Simulation.Network;
using Divvy.Simulation.Runs;
using Divvy.Simulation.Stores;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Restores;

/// <summary>Servers and instances over a store that is replaced now and then. What instances believe and which
/// generations they serve is checked across all stores.</summary>
internal sealed class RestoreRun
{
    private readonly SimWorld world;
    private readonly RunReport report;
    private readonly SimRandom random;
    private readonly DistributionSettings settings;
    private readonly RequestBook requests;
    private readonly string[] memberNames;
    private readonly string[] serverNames;

    public RestoreRun(SimWorld world, SimulationOptions options, RunReport report)
    {
        (this.world, this.report, random) = (world, report, world.Fork("restore run"));
        // The floor of generations relies on wall clocks that are closer together than two restores.
        settings = DistributionSettings.Draw(world.Fork("settings"), Math.Min(options.Shards, 16)) with
        {
            Skew = TimeSpan.FromSeconds(1),
            Drift = 0.0001,
            Nested = 0,
            FailingLoads = 0,
        };
        settings = settings with { Namespace = settings.Namespace with { Layout = NamespaceLayout.Fixed } };
        Network = new SimNetwork(world);
        var weather = new Weather();
        Owners = new OwnershipBook(world, weather, settings, report);
        requests = new RequestBook(world, weather, report);
        Store = NewStore(options.Members);
        Store.StartAll();
        memberNames = [.. Store.Members.Select(member => member.Name)];
        serverNames = [.. Enumerable.Range(1, options.Servers).Select(number => $"server-{number}")];
        Servers = [.. serverNames.Select(StartServer)];
        Instances = [.. Enumerable.Range(1, options.Instances).Select(number => StartInstance($"instance-{number}"))];
    }

    public SimNetwork Network { get; }

    public OwnershipBook Owners { get; }

    public StoreCluster Store { get; set; }

    public ServerNode[] Servers { get; }

    public InstanceNode[] Instances { get; }

    public IEnumerable<ShardLayout> Shards => FixedLayout.Shards(settings.Namespace.Shards);

    public StoreCluster NewStore(int members) =>
        new(world, Network, settings.Store, report, members) { Salt = random.Next() };

    public ServerNode StartServer(string name)
    {
        var server = new ServerNode(
            world.Start(name, settings.Clock(random)), Network, memberNames, settings, static (_, _) => null, report);
        server.Start();
        return server;
    }

    public InstanceNode StartInstance(string name)
    {
        var instance = new InstanceNode(
            world.Start(name, settings.Clock(random)), name, Network, serverNames, settings, Owners, requests,
            new ValueBook(report), report);
        instance.Start();
        return instance;
    }
}
