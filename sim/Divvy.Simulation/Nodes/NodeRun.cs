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

    /// <summary>From this size on, a run may have a member limit below its number of nodes.</summary>
    private const int Large = 7;

    private readonly TimeSpan deadAfter;
    private readonly bool isPartlyListed;
    private ulong cluster;

    public NodeRun(SimWorld world, int nodes, RunReport report, SharedDatabase? database = null)
    {
        var prefix = database?.Prefix ?? "node";
        (World, Report, Random) = (world, report, world.Fork($"{prefix}s"));
        Database = database;
        Network = new SimNetwork(world) { Usual = LinkCondition.Draw(Random), HalfOpen = Random.Pick([0, 0.3]) };
        // Nodes without disks form one store after the other, and the invariants are about a single one.
        Raft = new RaftInvariants(IsDiskless ? _ => { } : text => report.Violated("raft", text));
        Writes = database?.Writes ?? new WriteBook(report);
        var sizes = world.Fork("sizes");
        MaxMembers = nodes < Large ? Autopilot.MaxMembers : sizes.Pick([5, nodes > Autopilot.MaxMembers ? 15 : 5, 7]);
        var withDisks = nodes < Large ? nodes : sizes.Pick([nodes, nodes, nodes - (nodes / 4), sizes.Between(1, 5)]);
        var zones = world.Fork("zones");
        var (zoneCount, isEven) = (zones.Pick([0, 0, 0, 2, 3, 3, 3, 4]), zones.Chance(0.5));
        Machines =
        [
            .. Enumerable.Range(1, nodes).Select(number => new NodeMachine(this, $"{prefix}-{number}")
            {
                NeverMember = number > withDisks,
                Zone = zoneCount == 0 ? null : $"zone-{(isEven ? number % zoneCount : zones.Below(zoneCount))}",
            }),
        ];
        deadAfter = TimeSpan.FromSeconds(Random.Pick([2, 5, 30]));
        Namespace = new NamespaceConfig
        {
            Shards = Random.Pick([2, 4, 8]) * Math.Max(1, nodes / 8),
            Layout = Random.Pick([NamespaceLayout.Fixed, NamespaceLayout.Ranges]),
        };
        isPartlyListed = Random.Chance(0.3);
        ValueTablesFrom = TimeSpan.FromSeconds(world.Fork("tables").Pick([0, 0, 0, 6, 10, 15, 20, 1_000_000]));
        Overloads = new(world, $"{prefix} load", Machines.Select(machine => machine.Name));
    }

    /// <summary>Until then the members play a release without value tables, so that values move during the faults.
    /// </summary>
    public TimeSpan ValueTablesFrom { get; }

    public Overloads Overloads { get; }

    public SimWorld World { get; }

    public RunReport Report { get; }

    public SimRandom Random { get; }

    public SimNetwork Network { get; }

    public RaftInvariants Raft { get; private set; }

    public WriteBook Writes { get; }

    /// <summary>Null: <see cref="Values"/> decides where values are kept.</summary>
    public SharedDatabase? Database { get; }

    public bool IsDiskless => Database?.IsDiskless == true;

    /// <summary>Adds to a new process, and returns its work; null: it writes plain values.</summary>
    public Func<NodeProcess, Func<Task>>? Application { get; set; }

    /// <summary>Called with each new process, before its host starts.</summary>
    public Action<NodeProcess>? Starting { get; set; }

    /// <summary>Whether the servers reject a write of values, as they do when the store is full.</summary>
    public Func<bool> RejectsWrite { get; set; } = () => false;

    public SimValues Values { get => field ??= new(World); init; }

    public NamespaceConfig Namespace { get; init; }

    /// <summary>By how much the clock of a new process can be wrong.</summary>
    public int MaxSkewSeconds { get; init; } = 5;

    /// <summary>How far all clocks have been set ahead.</summary>
    public TimeSpan ClockOffset { get; set; }

    public List<NodeMachine> Machines { get; }

    public IEnumerable<NodeProcess> Running => Machines.Select(machine => machine.Running).OfType<NodeProcess>();

    public int MaxMembers { get; }

    /// <summary>Whether the nodes have a fixed list of peers, with enough voters to keep their votes when they stop.
    /// </summary>
    public bool KeepsVotes => !isPartlyListed && Eligible.Count >= 3;

    /// <summary>The machines whose nodes can take a member.</summary>
    public List<NodeMachine> Eligible => Machines.FindAll(machine => !machine.NeverMember);

    /// <summary>The machines whose nodes run with a member.</summary>
    public List<NodeMachine> Members => Machines.FindAll(machine => machine.Running?.Loop.Server is not null);

    /// <summary>All nodes run, and as many as may be are members. These know each other and nobody else, and as many
    /// as may be have a vote. The other nodes have a session, and no data of a member. All report that they are ready.
    /// </summary>
    public bool IsSettled => Machines.All(machine => machine.Running is { IsStopping: false, Loop.MemberLag: null } node
            && (node.Loop.Server is not null || (node.HasSession && !machine.HoldsMember)))
        && Members.ConvertAll(machine => machine.Running!.Loop.Server!) is var servers
        && servers.Count == Math.Min(Eligible.Count, MaxMembers)
        && servers.Select(server => server.Members).All(members =>
            HasRightVoters(members)
            && members.Select(member => member.Id).ToHashSet().SetEquals(servers.Select(one => one.Store.MemberId)));

    /// <summary>Whether some choice of voters survives the loss of any zone.</summary>
    public bool CanSurviveZones => Eligible.DistinctBy(machine => machine.Zone).Count() >= 3;

    /// <summary>The log has gone back in time: what was seen of it no longer holds.</summary>
    public void ForgetLog() => Raft = new RaftInvariants(text => Report.Violated("raft", text));

    /// <summary>Waits for something that has to come about, and reports it if it does not.</summary>
    public async Task<bool> RequireAsync(string checker, string what, TimeSpan within, Func<bool> isThere)
    {
        for (var deadline = World.Now + within; !isThere(); await World.Delay(TimeSpan.FromMilliseconds(200)))
        {
            if (World.Now <= deadline)
                continue;
            var views = Running.Select(node => node.Loop.Server is null
                ? $"{node.Name} uses {node.Loop.Answer(null).Card.Via ?? "no member"}{(node.HasSession ? "" : " without a session")}"
                : $"{node.Name} knows " + string.Join(
                    ' ', node.Loop.Answer(null).Members.Select(one => one.IsVoter ? one.Name : $"({one.Name})")));
            Report.Violated(checker, $"{what} within {within.TotalSeconds:0} s; {string.Join("; ", views)}");
            return false;
        }

        return true;
    }

    public NodeConfig ConfigOf(NodeMachine machine) => new()
    {
        Service = Space,
        Name = machine.Name,
        Address = $"{machine.Name}:7400",
        Zone = machine.Zone,
        DataDirectory = $"/{machine.Name}",
        Discovery = isPartlyListed ? new PartialList(this) : new StaticDiscovery([.. Machines.Select(one => one.Name)]),
        BootstrapExpect = isPartlyListed ? (Eligible.Count / 2) + 1 : 0,
        MaxMembers = MaxMembers,
        NeverMember = machine.NeverMember,
        DeadAfter = deadAfter,
        ElectionTimeout = TimeSpan.FromMilliseconds(500),
        Namespace = Namespace,
    };

    /// <summary>The nodes have lost all their disks, and will bootstrap another cluster.</summary>
    public void ForgetCluster()
    {
        cluster = 0;
        ForgetLog();
    }

    /// <summary>A node has opened a store.</summary>
    public void Opened(string name, ulong clusterId)
    {
        if (cluster != 0 && cluster != clusterId && !IsDiskless)
            Report.Violated("one cluster", $"{name} is in cluster {clusterId:x}, and there is cluster {cluster:x}");
        cluster = clusterId;
    }

    /// <summary>With three zones or more, no zone may hold half of the votes. That can limit the voters to three.
    /// </summary>
    private bool HasRightVoters(IReadOnlyList<ClusterMember> members)
    {
        var voters = Machines.FindAll(machine => members.Any(one => one.IsVoter && one.Name == machine.Name));
        var most = Math.Min(members.Count, Autopilot.MaxVoters);
        if (!CanSurviveZones)
            return voters.Count == most;
        var zones = Members.CountBy(machine => machine.Zone!).Select(zone => zone.Value).ToList();
        var possible = Enumerable.Range(1, most).Last(count => count == 1 || zones.Sum(size => Math.Min(size, (count - 1) / 2)) >= count);
        return voters.Count == possible && voters.CountBy(voter => voter.Zone!).All(zone => 2 * zone.Value < voters.Count);
    }

    /// <summary>Shows some of the nodes that run, as DNS does while they start.</summary>
    private sealed class PartialList(NodeRun run) : INodeDiscovery
    {
        public ValueTask<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken) =>
            new([.. run.Running.Where(_ => run.Random.Chance(0.8)).Select(node => node.Name)]);
    }
}
