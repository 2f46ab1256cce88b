using Divvy.Client.Hosting;
using Divvy.Rpc.Sharding;
using Divvy.Simulation.World;

namespace Divvy.Simulation.Nodes;

/// <summary>When a new owner is told of its shard, and before it has touched the store, writes in the generation before
/// through every node, some of which have not heard of the change. None may be taken. It also carries the store's notes.</summary>
internal sealed class FenceProbe(IShardHandler inner, NodeRun run, SimProcess process) : IHandlerWrapper
{
    /// <summary>As in a real host, the loading of values is then no suspect after a crash.</summary>
    public IReadOnlyList<IShardHandler> Wrapped => [inner];

    public ValueTask PrepareAddAsync(ShardContext shard, CancellationToken cancellationToken) =>
        inner.PrepareAddAsync(shard, cancellationToken);

    public async ValueTask AddAsync(ShardContext shard, HandOver? state, CancellationToken cancellationToken)
    {
        if (shard.Generation.Value > 1 && run.Random.Chance(0.5))
        {
            var write = new WriteValuesRequest
            {
                Namespace = shard.Namespace,
                Shard = shard.Shard.Value,
                Generation = shard.Generation.Value - 1,
                Sequence = long.MaxValue,
            };
            run.Report.Count("writes of former owners");
            foreach (var node in run.Running)
                node.Process.Deliver(() => _ = UnsureChannel.SendAsync(node.Loop.Channel, write, Taken));
            await Task.Delay(TimeSpan.FromMilliseconds(10), process.Clock, cancellationToken);
        }

        await inner.AddAsync(shard, state, cancellationToken);

        void Taken() => run.Report.Violated("fenced writes", $"a write from before {shard} was taken");
    }

    public ValueTask InheritAsync(ShardContext shard, IReadOnlyList<FormerShard> former, CancellationToken cancellationToken) =>
        inner.InheritAsync(shard, former, cancellationToken);

    public ValueTask<HandOver?> PrepareDropAsync(ShardContext shard, CancellationToken cancellationToken) =>
        inner.PrepareDropAsync(WithNotes(shard), cancellationToken);

    public ValueTask DropAsync(ShardContext shard, CancellationToken cancellationToken) =>
        inner.DropAsync(shard, cancellationToken);

    /// <summary>A note reaches any node, not only the next owner, and is sometimes lost.</summary>
    private ShardContext WithNotes(ShardContext shard) => new()
    {
        Namespace = shard.Namespace,
        Shard = shard.Shard,
        Range = shard.Range,
        Generation = shard.Generation,
        Attempt = shard.Attempt,
        Reason = shard.Reason,
        OwnershipEnded = shard.OwnershipEnded,
        SendStoreNote = note =>
        {
            run.Report.Count("notes for the next owner");
            foreach (var node in run.Running.Where(node => node.Process != process && run.Random.Chance(0.8)))
                node.ReceiveNote(shard.Shard, note);
            return Task.CompletedTask;
        },
    };
}
