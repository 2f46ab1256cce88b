using Divvy.Simulation.Consumers;
using Divvy.Simulation.Crashes;
using Divvy.Simulation.Databases;
using Divvy.Simulation.Distribution;
using Divvy.Simulation.Interpreters;
using Divvy.Simulation.Nodes;
using Divvy.Simulation.Restores;
using Divvy.Simulation.Shapes;
using Divvy.Simulation.Stores;
using Divvy.Simulation.Streams;

namespace Divvy.Simulation.Runs;

/// <summary>The workloads there are.</summary>
internal static class Workloads
{
    public static IWorkload Of(WorkloadKind kind) => kind switch
    {
        WorkloadKind.Store => new StoreWorkload(),
        WorkloadKind.Distributor => new DistributionWorkload(),
        WorkloadKind.Streams => new StreamWorkload(),
        WorkloadKind.Nodes => new NodeWorkload(),
        WorkloadKind.Restores => new RestoreWorkload(),
        WorkloadKind.Chains => new ChainWorkload(),
        WorkloadKind.Entities => new ProgramWorkload(),
        WorkloadKind.Databases => new DatabaseWorkload(),
        WorkloadKind.Shapes => new ShapeWorkload(),
        WorkloadKind.Crashes => new CrashWorkload(),
        WorkloadKind.Consumers => new ConsumerWorkload(),
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "there is no such workload"),
    };
}
