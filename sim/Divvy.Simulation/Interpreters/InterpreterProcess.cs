using System.Security.Claims;
using System.Text;
using Divvy.Client.AspNetCore.PeerRoutes;
using Divvy.Client.Calls;
using Divvy.Client.Calls.Server;
using Divvy.Client.Routing;
using Divvy.Client.Storage;
using Divvy.Coordination.Admin;
using Divvy.Core.Identity;
using Divvy.Entities;
using Divvy.Programs.Application;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;
using Divvy.Simulation.Distribution;
using Divvy.Simulation.Network;
using Divvy.Simulation.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Simulation.Interpreters;

/// <summary>The application in one life of a node, wired as <see cref="InterpreterRegistration"/> wires a real one.</summary>
internal sealed class InterpreterProcess
{
    private const string RouteValue = "id";

    private readonly ShardRouter router;
    private readonly EntityContext context;
    private readonly OwnerClient owners;
    private readonly RequestDelegate endpoint;

    public InterpreterProcess(NodeRun run, NodeProcess node, Settings settings, Outside outside, bool hasProjections)
    {
        Node = node;
        HasProjections = hasProjections;
        var process = node.Process;
        router = new(
            new() { Namespace = NodeRun.Space, Servers = [new($"http://{node.Name}")] }, node.Channels, process.Clock,
            new Logger<ShardRouter>(new ProcessLogs(process, run.Report)), ProcessRandom.Of(process))
        {
            Probe = new SimPortProbe(run.Network, process).ConnectAsync,
            LocalInstance = new InstanceId(node.Name),
        };
        var calls = new ShardCallOptions { HttpHandler = new SimUpgradeHandler(run.Network, process) };
        Options = settings.ApplyTo(new EntityOptions());
        if (settings.Evict)
            Options.MaxQueuedWork = 4;
        CallEndpoint? callEndpoint = null;
        var caller = new ShardCaller(router, calls, null) { LateDoor = new(() => callEndpoint) };
        var transport = new EntityTransport(caller, Options) { Dates = process.Clock };
        Programs = new(new(transport), outside, process.Clock, node.Name);
        context = CreateContext(settings, outside, transport, run);
        callEndpoint = new(node.Host, calls, [new EntityHost(context, node.Shards).ToCallMethod()], node.Logs);
        var operators = new OperatorEndpoint(node.Host, node.Shards);
        RequestDelegate peers = new PeerMiddleware(static _ => Task.CompletedTask, node.Host, [callEndpoint, operators]).InvokeAsync;
        run.Network.Listen(process, peers);
        run.Network.Listen(process, new SimHttpServer(peers));
        owners = new(new SimHttpHandler(run.Network, process, TimeSpan.FromSeconds(2)));
        endpoint = new IdempotentEndpoint().Wrap(http => HandleAsync(http, Programs.HandleAsync));
    }

    public NodeProcess Node { get; }

    public ProgramHost Programs { get; }

    public EntityOptions Options { get; }

    /// <summary>False: it is a version of the application from before they were added.</summary>
    public bool HasProjections { get; }

    public bool HasStarted { get; private set; }

    public long EntityBytes => context.Idle.Bytes;

    /// <summary>Its admin API, which reaches the owners through the simulated network; null: it has no member.</summary>
    public AdminServices? Admin => Node.Loop.Server is { } server ? server.Coordination.AdminServices with { Owners = owners } : null;

    public Task StartAsync()
    {
        router.Start();
        HasStarted = true;
        return Task.CompletedTask;
    }

    public Task<Response> RequestAsync(string user, string key, Job job) => SendAsync(endpoint, user, key, job);

    public Task<Response> RequestSingleCallAsync(string entity, string key, Job job, bool isAtEntity)
    {
        var type = Expiring.Has(entity) ? EntityType.Of<Expiring>() : EntityType.Of<Lasting>();
        var settings = new IdempotentEndpoint { Route = isAtEntity ? new(type, RouteValue) : null };
        return SendAsync(settings.Wrap(http => HandleAsync(http, Programs.HandleSingleCallAsync)), "ann", key, job, entity);
    }

    private static HostedType TypeOf<T>(Func<T> create, Settings settings)
        where T : Entity => new(EntityType.Of<T>(), typeof(T), _ => create(), settings.PerTurn);

    private static HostedEffect EffectOf<T>(Settings settings, bool isOrdered)
        where T : Effect => new(EffectType.Of<T>(), typeof(T), settings.ApplyTo(new(), isOrdered));

    private static async Task HandleAsync(HttpContext http, Func<Job, Task<string>> handle)
    {
        var text = await handle(http.Features.Get<Job>()!);
        await http.Response.Body.WriteAsync(Encoding.UTF8.GetBytes(text));
    }

    private async Task<Response> SendAsync(RequestDelegate target, string user, string key, Job job, string? entity = null)
    {
        using var body = new MemoryStream();
        var http = new DefaultHttpContext { RequestServices = context.Services };
        http.User = new(new ClaimsIdentity([new("client_id", user)], "key"));
        http.Request.Method = HttpMethods.Post;
        // The calls to one entity are requests to one endpoint, with different arguments.
        http.Request.Path = $"/{entity ?? job.Path}";
        http.Request.QueryString = entity is null ? default : QueryString.Create("job", job.Path);
        http.Request.Headers[IdempotentEndpoint.Header] = key;
        http.Request.RouteValues[RouteValue] = entity;
        http.Response.Body = body;
        http.Features.Set(job);
        var isUnstored = ResponseWatch.Begin();
        try
        {
            await target(http);
            return new(http.Response.StatusCode, Encoding.UTF8.GetString(body.ToArray())) { IsUnstored = isUnstored.Value };
        }
        catch (Exception failure) when (failure is EntityException or DeclinedException or InvalidDataException)
        {
            return new(StatusCodes.Status500InternalServerError, failure.Message);
        }
    }

    private EntityContext CreateContext(Settings settings, Outside outside, EntityTransport transport, NodeRun run)
    {
        var log = new LogSource(outside, Node.Process.Clock);
        var reading = new SourceOptions { MaxBufferedBytes = settings.Evict ? 4000 : 1 << 20, CheckInterval = TimeSpan.FromSeconds(2) };
        HostedType[] types =
        [
            TypeOf(() => new Lasting(Programs), settings),
            TypeOf(() => new Expiring(Programs), settings),
            TypeOf(() => new Witness(), settings),
        ];
        HostedEffect[] effects = [EffectOf<UnorderedProvider>(settings, isOrdered: false), EffectOf<OrderedProvider>(settings, isOrdered: true)];
        var services = new ServiceCollection().AddScoped(_ => new TurnScope()).AddLogging()
            .AddTransient(_ => new UnorderedProvider(Programs)).AddTransient(_ => new OrderedProvider(Programs))
            .AddSingleton(new RecordHomes([transport], new ResponseWatch(Node.Logs)));
        return new()
        {
            Options = Options,
            Store = Node.Shards.Options,
            Transport = transport,
            Types = types.ToDictionary(one => one.Type.Name),
            Effects = effects.ToDictionary(one => one.Type.Name),
            Projections = HasProjections ? [ProjectionOf(nameof(Lasting)), ProjectionOf(nameof(Expiring))] : [],
            Sources =
            [
                HostedSource.Of<Lasting, LogRecord>(nameof(Lasting), log, LogSource.LastingKeyOf, (to, record) => to.Receive(record.Job), reading),
                HostedSource.Of<Expiring, LogRecord>(nameof(Expiring), log, LogSource.ExpiringKeyOf, (to, record) => to.Receive(record.Job), reading),
            ],
            Jobs = [],
            Services = services.BuildServiceProvider(),
            Dates = Node.Process.Clock,
            HasSession = () => Node.HasSession,
            Cluster = () => Node.Host.Cluster,
            Guard = Node.Host.Guard,
            EventFloor = () => Math.Max(Node.Host.EventFloor, Node.Shards.Client.Guard?.EventFloor ?? 0),
            Log = Node.Logs,
        };

        HostedProjection<InterpreterState> ProjectionOf(string type) =>
            new(type, type, _ => new RemoteTable(new(outside, expires: type == nameof(Expiring)), Node.Process, run)
            {
                NoteStall = duration => outside.NoteStall(Node.Name, type, duration),
            });
    }
}
