using Divvy.Client.AspNetCore.PeerRoutes;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Server;
using Divvy.Client.Routing;
using Divvy.Core.Identity;
using Divvy.Entities;
using Divvy.Entities.Hosting;
using Divvy.Entities.Http;
using Divvy.Simulation.Distribution;
using Divvy.Simulation.Network;
using Divvy.Simulation.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Simulation.Ledgers;

/// <summary>The entities of one life of a node, wired as <c>AddEntity</c> does.</summary>
internal sealed class LedgerProcess
{
    public const int MaxQueuedTurns = 12;

    private readonly NodeRun run;

    public LedgerProcess(NodeRun run, NodeProcess node, LedgerBook book, bool hasProjection)
    {
        HasProjection = hasProjection;
        this.run = run;
        Node = node;
        Book = book;
        var (process, host) = (node.Process, node.Host);
        Router = new(
            new() { Namespace = NodeRun.Space, Servers = [new($"http://{node.Name}")] }, node.Channels, process.Clock,
            new Logger<ShardRouter>(new ProcessLogs(process, run.Report)), ProcessRandom.Of(process))
        {
            Probe = new SimPortProbe(run.Network, process).ConnectAsync,
            LocalInstance = new InstanceId(node.Name),
        };
        var calls = new ShardCallOptions { HttpHandler = new SimUpgradeHandler(run.Network, process) };
        var options = new EntityOptions
        {
            MaxQueuedTurns = MaxQueuedTurns,
            MaxAttempts = 100,
            MaxIdleBytes = run.Random.Pick([0, 1 << 20, 1 << 20]),
        };
        CallEndpoint? door = null;
        var transport = new EntityTransport(new ShardCaller(Router, calls, null) { LateDoor = new(() => door) }, options);
        var type = new HostedType(EntityType.Of<Ledger>(), typeof(Ledger), _ => new Ledger(this), IsPerTurn: run.Random.Chance(0.3));
        Services = new ServiceCollection().AddScoped<LedgerScope>().AddLogging()
            .AddTransient(_ => new Provider(this)).AddTransient(_ => new Broker(this))
            .AddSingleton(new RecordHomes([transport], node.Logs)).BuildServiceProvider();
        var context = new EntityContext
        {
            Options = options,
            Store = node.Shards.Options,
            Transport = transport,
            Types = new[] { type, TypeOf(() => new Till(this)), TypeOf(() => new Tally()), TypeOf(() => new Archive()) }
                .ToDictionary(one => one.Type.Name),
            Effects = new Dictionary<string, HostedEffect>
            {
                [nameof(Provider)] = new(EffectType.Of<Provider>(), typeof(Provider), new() { MaxConcurrency = 12, Timeout = TimeSpan.FromSeconds(2) }),
                [nameof(Broker)] = new(EffectType.Of<Broker>(), typeof(Broker), new() { IsOrdered = true }),
            },
            Projections = hasProjection ? [new HostedProjection<int>("table", nameof(Tally), _ => new TallyTable(this))] : [],
            Sources = [new LedgerSource(run, this, book).Host()],
            Jobs = [],
            Services = Services,
            Dates = process.Clock,
            HasSession = () => host.HasSession,
            Cluster = () => host.Cluster,
            Log = node.Logs,
        };
        door = new(host, calls, [new EntityHost(context, node.Shards).ToCallMethod()], node.Logs);
        run.Network.Listen<RequestDelegate>(process, new PeerMiddleware(static _ => Task.CompletedTask, host, [door]).InvokeAsync);
        Client = new(transport);
    }

    /// <summary>Set by callers, as a login would be.</summary>
    public static AsyncLocal<string?> Caller { get; } = new();

    public NodeProcess Node { get; }

    public LedgerBook Book { get; }

    /// <summary>False: it is of the version before the projection was added.</summary>
    public bool HasProjection { get; }

    public IServiceProvider Services { get; }

    public ShardRouter Router { get; }

    public EntityClient Client { get; }

    public bool IsFlaky(double chance = 0.03) => !Book.IsCalm && run.Random.Chance(chance);

    public Task DelayAsync(int milliseconds) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), Node.Process.Clock);

    private static HostedType TypeOf<T>(Func<T> create)
        where T : Entity => new(EntityType.Of<T>(), typeof(T), _ => create(), IsPerTurn: false);
}
