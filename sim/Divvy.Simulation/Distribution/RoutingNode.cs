using Divvy.Client.Http;
using Divvy.Client.Routing;
using Divvy.Client.Servers;
using Divvy.Core.Routing;
using Divvy.Simulation.Network;
using Divvy.Simulation.Runs;
using Divvy.Simulation.World;
using Microsoft.Extensions.Logging;

namespace Divvy.Simulation.Distribution;

/// <summary>A node with a router, which sends requests to the owners of shards until it is stopped.</summary>
internal abstract class RoutingNode : Node
{
    protected RoutingNode(
        SimProcess process, SimNetwork network, IReadOnlyList<string> servers, RequestBook requests, RunReport report)
        : base(process)
    {
        Random = process.World.Fork($"requests of {process.Name}");
        var options = new ShardRouterOptions
        {
            Namespace = DistributionSettings.Space,
            Servers = [.. servers.Select(name => new Uri($"http://{name}"))],
        };
        Router = new ShardRouter(
            options,
            new ServerChannels([.. servers.Select(name => new SimChannel(network, process, name))]),
            process.Clock,
            new Logger<ShardRouter>(new ProcessLogs(process, report)),
            ProcessRandom.Of(process))
        {
            Probe = new SimPortProbe(network, process).ConnectAsync,
        };
        Http = new HttpMessageInvoker(new ShardRoutingHandler(Router, null, process.Clock, ProcessRandom.Of(process))
        {
            InnerHandler = new CallerTransport(
                process.Name, requests, new SimHttpHandler(network, process, TimeSpan.FromSeconds(2))),
        });
    }

    /// <summary>What its router knows.</summary>
    public RoutingTable Table => Router.Table;

    /// <summary>Completes when it has stopped.</summary>
    public Task Working { get; private set; } = Task.CompletedTask;

    protected SimRandom Random { get; }

    protected ShardRouter Router { get; }

    protected HttpMessageInvoker Http { get; }

    protected bool IsStopping { get; private set; }

    public void Start() => Process.Deliver(() =>
    {
        Router.Start();
        Working = WorkAsync();
    });

    /// <summary>No further requests.</summary>
    public void Stop() => IsStopping = true;

    protected abstract Task WorkAsync();
}
