using Divvy.Coordination.Layout;
using Divvy.Core.Keys;
using Divvy.Node.Clustering;
using Divvy.Node.Discovery;
using Divvy.Node.Life;
using Divvy.Simulation.Network;
using Divvy.Simulation.Runs;
using Divvy.Simulation.Stores;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Nodes;

/// <summary>What the nodes of one run share.</summary>
internal sealed class NodeRun
{
    public const string Space = "game";

    private readonly TimeSpan deadAfter;
    private readonly NamespaceConfig space;
    private readonly bool isPartlyListed;
    private ulong cluster;

    public NodeRun(SimWorld world, int nodes, RunReport report)
    {
        (World, Report, Random) = (world, report, world.Fork("nodes"));
        Network = new SimNetwork(world) { Usual = LinkCondition.Draw(Random), HalfOpen = Random.Pick([0, 0.3]) };
        Raft = new RaftInvariants(text => report.Violated("raft", text));
        Writes = new WriteBook(report);
        Machines = [.. Enumerable.Range(1, nodes).Select(number => new NodeMachine(this, $"node-{number}"))];
        deadAfter = TimeSpan.FromSeconds(Random.Pick([2, 5, 30]));
        space = new NamespaceConfig
        {
            Shards = Random.Pick([2, 4, 8]),
            Layout = Random.Pick([NamespaceLayout.Fixed, NamespaceLayout.Ranges]),
        };
        isPartlyListed = Random.Chance(0.3);
    }

    public SimWorld World { get; }

    public RunReport Report { get; }

    public SimRandom Random { get; }

    public SimNetwork Network { get; }

    public RaftInvariants Raft { get; private set; }

    public WriteBook Writes { get; }

    public SimValues Values => field ??= new(World);

    public List<NodeMachine> Machines { get; }

    public IEnumerable<NodeProcess> Running => Machines.Select(machine => machine.Running).OfType<NodeProcess>();

    /// <summary>All nodes run, and know each other and nobody else as members, as many with a vote as may be.</summary>
    public bool IsSettled => Machines.All(machine => machine.Running is { IsStopping: false, Loop.Server: not null })
        && Running.Select(node => node.Loop.Server!.Members).All(members =>
            members.Count(member => member.IsVoter) == Math.Min(Machines.Count, Autopilot.MaxVoters)
            && members.Select(member => member.Id).ToHashSet()
                .SetEquals(Running.Select(node => node.Loop.Server!.Store.MemberId)));

    /// <summary>The log has gone back in time: what was seen of it no longer holds.</summary>
    public void ForgetLog() => Raft = new RaftInvariants(text => Report.Violated("raft", text));

    /// <summary>Waits for something that has to come about, and reports it if it does not.</summary>
    public async Task<bool> RequireAsync(string checker, string what, TimeSpan within, Func<bool> isThere)
    {
        for (var deadline = World.Now + within; !isThere(); await World.Delay(TimeSpan.FromMilliseconds(200)))
        {
            if (World.Now <= deadline)
                continue;
            var views = Running.Select(node => $"{node.Name} knows " + string.Join(
                ' ', node.Loop.Answer(null).Members.Select(one => one.IsVoter ? one.Name : $"({one.Name})")));
            Report.Violated(checker, $"{what} within {within.TotalSeconds:0} s; {string.Join("; ", views)}");
            return false;
        }

        return true;
    }

    public NodeConfig ConfigOf(string name) => new()
    {
        Service = Space,
        Name = name,
        Address = $"{name}:7400",
        DataDirectory = $"/{name}",
        Discovery = isPartlyListed ? new PartialList(this) : new StaticDiscovery([.. Machines.Select(one => one.Name)]),
        BootstrapExpect = isPartlyListed ? (Machines.Count / 2) + 1 : 0,
        DeadAfter = deadAfter,
        ElectionTimeout = TimeSpan.FromMilliseconds(500),
        Namespace = space,
    };

    /// <summary>A node has opened a store.</summary>
    public void Opened(string name, ulong clusterId)
    {
        if (cluster != 0 && cluster != clusterId)
            Report.Violated("one cluster", $"{name} is in cluster {clusterId:x}, and there is cluster {cluster:x}");
        cluster = clusterId;
    }

    /// <summary>Shows some of the nodes that run, as DNS does while they start.</summary>
    private sealed class PartialList(NodeRun run) : INodeDiscovery
    {
        public ValueTask<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken) =>
            new([.. run.Running.Where(_ => run.Random.Chance(0.8)).Select(node => node.Name)]);
    }
}
