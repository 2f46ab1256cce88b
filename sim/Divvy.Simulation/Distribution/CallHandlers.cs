using Divvy.Client.AspNetCore;
using Divvy.Client.AspNetCore.PeerRoutes;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Server;
using Divvy.Client.Hosting;
using Divvy.Simulation.Network;
using Divvy.Simulation.World;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using static Divvy.Simulation.Distribution.CallMessages;

namespace Divvy.Simulation.Distribution;

/// <summary>What answers typed calls in an instance.</summary>
internal sealed class CallHandlers(
    InstanceNode instance, DistributionSettings settings, OwnershipBook owners, CallBook calls)
    : IShardCallHandler<Change, Done>, IShardCallHandler<Look, Done>, IShardCallHandler<Toil, Done>, IShardCallHandler<Visit, Done>
{
    private static readonly TimeSpan longWork = TimeSpan.FromSeconds(3);

    private readonly SimRandom random = instance.Process.World.Fork($"calls at {instance.Life}");
    private readonly SemaphoreSlim worker = new(1);
    private readonly List<Task> connections = [];

    /// <summary>What a web server waits for when it stops: calls that were sent on come back over them.</summary>
    public Task ConnectionsEnded => Task.WhenAll(connections);

    public CallEndpoint Listen(ShardHost host, SimNetwork network, ILogger logger)
    {
        var door = new CallEndpoint(
            host, new ShardCallOptions { HttpHandler = new SimUpgradeHandler(network, instance.Process) },
            [
                new CallMethod<Change, Done>(this), new CallMethod<Look, Done>(this), new CallMethod<Toil, Done>(this),
                new CallMethod<Visit, Done>(this),
            ],
            logger);
        var peers = new PeerMiddleware(static _ => Task.CompletedTask, host, [door]);
        network.Listen<RequestDelegate>(instance.Process, context =>
        {
            connections.Add(peers.InvokeAsync(context));
            return connections[^1];
        });
        return door;
    }

    public async ValueTask<Done> HandleAsync(Shard shard, Visit request, CancellationToken cancellationToken)
    {
        owners.Serves(instance, shard.Id, shard.Generation);
        await instance.Graphs!.RunAsync(request.Depth, cancellationToken).ConfigureAwait(false);
        return DoneIn(shard);
    }

    public ValueTask<Done> HandleAsync(Shard shard, Change request, CancellationToken cancellationToken) =>
        WorkAsync(shard, request.Number, isIdempotent: false);

    public ValueTask<Done> HandleAsync(Shard shard, Look request, CancellationToken cancellationToken) =>
        WorkAsync(shard, request.Number, isIdempotent: true);

    /// <summary>As before a database: first come, first served, and what has begun is finished.</summary>
    public async ValueTask<Done> HandleAsync(Shard shard, Toil request, CancellationToken cancellationToken)
    {
        await worker.WaitAsync(cancellationToken).ConfigureAwait(false);
        await Task.Delay(Toil.Takes, instance.Process.Clock, CancellationToken.None).ConfigureAwait(false);
        worker.Release();
        return DoneIn(shard);
    }

    private async ValueTask<Done> WorkAsync(Shard shard, long number, bool isIdempotent)
    {
        owners.Serves(instance, shard.Id, shard.Generation);
        calls.Runs(number, isIdempotent);
        if (instance.Graphs is { } graphs)
            await graphs.RunAsync(CallGraphs.Depth, CancellationToken.None).ConfigureAwait(false);
        var most = random.Chance(settings.Slow) ? longWork : settings.Work;
        await Task.Delay(most * random.Fraction(), instance.Process.Clock).ConfigureAwait(false);
        return DoneIn(shard);
    }

    private Done DoneIn(Shard shard) => new(shard.Id.Value, shard.Generation.Value, instance.HasSession);
}
