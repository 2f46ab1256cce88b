using Divvy.Client.Etcd;
using Divvy.Client.Storage;
using Divvy.Coordination.Admin;
using Divvy.Core.Keys;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;
using Divvy.Simulation.Databases;
using Divvy.Simulation.Nodes;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Interpreters;

/// <summary>The machines and the database that a script runs on.</summary>
internal sealed class InterpreterNodes
{
    private const int DatabasePageSize = 100;

    private readonly Dictionary<string, InterpreterProcess> latest = [];
    private readonly Settings settings;
    private HashSet<OpenShard> openBefore = [];

    public InterpreterNodes(SimWorld world, Settings settings, Outside outside, RunReport report)
    {
        this.settings = settings;
        var shared = new SharedDatabase("node", "Programs/Production", IsDiskless: false, new(report), Connect, MayBeStale: _ => false);
        Run = new(world, settings.Nodes, report, settings.Database ? shared : null)
        {
            Namespace = new() { Shards = settings.Shards, Layout = NamespaceLayout.Ranges },
            Values = new(world, NewStoreOptions),
            MaxSkewSeconds = settings.Skew,
            Application = node => Add(node, outside).StartAsync,
        };
        Run.RejectsWrite = () => Has(Op.FullStore) && Run.Random.Chance(0.3);
        Database = NewDatabase();
        Supervise();
    }

    public event Action? Moved;

    public NodeRun Run { get; }

    /// <summary>Where the nodes' connection string leads, if they have one.</summary>
    public LeasedDatabase Database { get; set; }

    /// <summary>The faults in progress.</summary>
    public List<Instruction> Faults { get; } = [];

    /// <summary>Whether the nodes have <c>Divvy:Entities:IsPaused</c>.</summary>
    public bool IsPaused
    {
        get;
        set
        {
            field = value;
            foreach (var process in latest.Values)
                process.Options.IsPaused = value;
        }
    }

    public List<InterpreterProcess> Running => [.. Run.Running.Select(node => latest[node.Name])];

    /// <summary>Those that take requests.</summary>
    public List<InterpreterProcess> Serving => Running.FindAll(process => process is { HasStarted: true, Node.IsStopping: false });

    public NodeMachine MachineOf(Instruction fault) => Run.Machines[fault.Node % Run.Machines.Count];

    public LeasedDatabase NewDatabase() => new(Run.World, NodeRun.Space, $"created at {Run.World.Now}", DatabasePageSize);

    /// <summary>Has any node serve an operator's request.</summary>
    /// <exception cref="IOException">It has failed.</exception>
    public async Task AdministerAsync(Func<AdminServices, Task> request)
    {
        var candidates = Serving.FindAll(process => process.Admin is not null && !process.Node.Process.IsPaused);
        if (candidates.Count == 0)
            throw new IOException("no node is serving");
        var chosen = Run.Random.Pick(candidates);
        try
        {
            if (!await chosen.Node.RunAsync(() => request(chosen.Admin!)))
                throw new IOException($"{chosen.Node.Name} has died");
        }
        catch (Exception failure) when (failure is AdminException or EtcdException or ObjectDisposedException or OperationCanceledException)
        {
            throw new IOException(failure.Message, failure);
        }
    }

    /// <summary>Returns whether the request has succeeded.</summary>
    public async Task<bool> TryAdministerAsync(Func<AdminServices, Task> request)
    {
        try
        {
            await AdministerAsync(request);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Starts the nodes that are down while no fault is in progress, as a service manager would, and notices moves.</summary>
    private void Supervise()
    {
        if (Faults.Count == 0)
            Run.Machines.ForEach(machine => machine.Start());
        var open = Run.Running.SelectMany(node => node.Shards.All).ToHashSet();
        if (!open.SetEquals(openBefore))
            Moved?.Invoke();
        openBefore = open;
        Run.World.Schedule(TimeSpan.FromSeconds(1), Supervise);
    }

    private bool Has(Op fault, string? machine = null) => Faults.Exists(one => one.Op == fault && (machine is null || MachineOf(one).Name == machine));

    private InterpreterProcess Add(NodeProcess node, Outside outside)
    {
        var process = new InterpreterProcess(Run, node, settings, outside, hasProjections: !Has(Op.Downgrade, node.Name));
        process.Options.IsPaused = IsPaused;
        latest[node.Name] = process;
        return process;
    }

    private LeasedConnection Connect(SimProcess process)
    {
        var link = new DatabaseLink(process, Run.Random) { IsCut = () => Has(Op.NoDatabase, process.Name), IsCalm = () => !Has(Op.BadNetwork) };
        return new(() => Database, link, process);
    }

    private ShardStoreOptions NewStoreOptions() => new()
    {
        Loading = settings.OnDemand ? ValueLoading.OnDemand : ValueLoading.Resident,
        MaxBytes = (long)settings.Megabytes << 20,
        CacheBytes = settings.Evict ? 2000 : 64 << 10,
        MinValuesForNote = 0,
        PlainKeys = 0,
    };
}
