using Divvy.Client.Etcd;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Mirror;
using Divvy.Core.Keys;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Nodes;

/// <summary>An operator who raises the number of shards during the faults of half of the runs (R34).</summary>
internal sealed class Growth(NodeRun run)
{
    private const int MostShards = 40;

    private readonly SimRandom random = run.World.Fork("growth");
    private readonly bool grows = run.World.Fork("grows").Chance(0.5);
    private int asked;
    private int accepted;

    public void AskSometimes()
    {
        if (grows && accepted < MostShards && random.Chance(0.2) && random.Pick(run.Machines).Running is { } node)
            node.Watch(node.RunAsync(() => AskAsync(node)));
    }

    /// <summary>Every member must come to see the number that was asked for, with one shard for each key.</summary>
    public Task<bool> RequireAsync(TimeSpan within) => run.RequireAsync(
        "growth",
        "the shards do not reach their target",
        within,
        () => accepted == 0 || run.Members.TrueForAll(
            machine => HasGrown(machine.Running!.Loop.Server!.Coordination.Mirror.Current.Get(NodeRun.Space))));

    private bool HasGrown(NamespaceSnapshot space) =>
        space.Config is { } config && space.Shards.Count >= config.GrowsTo
        && (config.Layout != NamespaceLayout.Fixed || space.Shards.Count <= asked)
        && HashRange.Full.IsPartitionedBy([.. space.Shards.Values.Select(shard => shard.Record.Range)]);

    private async Task AskAsync(NodeProcess node)
    {
        if (node.Loop.Server?.Coordination.AdminServices is not { } admin)
            return;
        var target = Math.Max(accepted, run.Namespace.Shards) + random.Between(1, 16);
        asked = Math.Max(asked, target);
        try
        {
            await new NamespaceAdmin(admin).ChangeAsync(NodeRun.Space, new NamespaceChange { Shards = target }, default);
            accepted = Math.Max(accepted, target);
            run.Report.Count("growths asked for");
        }
        catch (Exception refusal) when (refusal is AdminException or EtcdException or ObjectDisposedException)
        {
            // The node may have no quorum, or may stop.
        }
    }
}
