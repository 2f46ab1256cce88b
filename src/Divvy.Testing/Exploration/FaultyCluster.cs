using System.Collections.Concurrent;
using System.Reflection;
using Divvy.Client.Storage;
using Divvy.Coordination.Admin;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Divvy.Entities;
using Divvy.Entities.Protocol;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Divvy.Testing;

/// <summary>The test cluster of one run, with the crashes and moves that its steps ask for. Thread-safe.</summary>
/// <remarks>One instance starts with all shards and runs the keyed requests, so a fault does the same whatever the
/// hashes of the keys are. Each crash and each move takes a spare instance. The last instance only makes calls.
/// </remarks>
internal sealed class FaultyCluster(RunLog log, RequestPriority priority, ICollection<string> ignoredStatics)
    : IAsyncDisposable
{
    private const int DefaultShards = 4;
    private const long MinSkipMs = 1000;
    private const long MaxSkipMs = 60_000;

    private readonly Lock gate = new();
    private readonly TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<Task> crashes = [];
    private readonly ConcurrentQueue<TestInstance> spares = [];
    private readonly ConcurrentBag<(TestInstance Owner, string Space, ShardId Shard)> moves = [];
    private TestCluster? cluster;
    private StaticFields? statics;
    private bool isStarting;
    private bool hasSettled;

    public RunLog Log => log;

    public RequestPriority Priority => priority;

    public UnfinishedWork Work { get; } = new(log);

    public SkippingClock Clock { get; private set; } = new(null);

    /// <summary>What the application does before this task has completed is no step.</summary>
    public Task Started => started.Task;

    public TestCluster Cluster =>
        cluster ?? throw new InvalidOperationException("A scenario must first await run.StartAsync<Program>().");

    /// <summary>The assemblies with the entry point, the entities and the effects.</summary>
    public IReadOnlySet<Assembly> Application { get; private set; } = new HashSet<Assembly>();

    /// <summary>Sends the callbacks and the copies of requests that arrive when the scenario next settles.</summary>
    public ConcurrentQueue<Func<Task>> LateRequests { get; } = [];

    /// <summary>Completes when the latest webhook has got its response, or has lost its connection.</summary>
    public Task LatestWebhook { get; set; } = Task.CompletedTask;

    /// <summary>The attempt of an effect that the current code runs in.</summary>
    public AsyncLocal<FaultyAttempt?> Attempt { get; } = new();

    public TestInstance Front => Cluster.Instances[^1];

    public TestInstance Worker => Cluster.Instances[0];

    public async Task StartAsync<TProgram>(
        WebApplicationFactory<TProgram> factory, Action<TestClusterOptions>? configure)
        where TProgram : class
    {
        if (Interlocked.Exchange(ref isStarting, true))
            throw new InvalidOperationException("A scenario can call StartAsync only once.");
        var spareCount = log.Plan.Count(fault => fault.NeedsInstance);
        cluster = await TestCluster.StartAsync(factory, spareCount + 2, Configure).ConfigureAwait(false);
        foreach (var spare in cluster.Instances.Skip(1).Take(spareCount))
            spares.Enqueue(spare);
        await cluster.WaitForEntitiesAsync().ConfigureAwait(false);
        var classes = Worker.EntityShards.SelectMany(shard => ClassesOf(shard.Context)).Append(typeof(TProgram));
        Application = classes.Select(type => type.Assembly).ToHashSet();
        statics = new(Application, ignoredStatics);
        started.SetResult();

        void Configure(TestClusterOptions options)
        {
            options.Shards = DefaultShards;
            configure?.Invoke(options);
            options.TimeProvider = Clock = new(options.TimeProvider);
            options.HasOneOwner = true;
            options.ConfigureInstance = AddServices;
        }
    }

    /// <summary>Disconnects an instance at once. A spare then takes its shards.</summary>
    /// <param name="instance">The instance.</param>
    /// <param name="fault">Why it crashes.</param>
    /// <param name="isCommitting">Whether it has a commit in flight, whose outcome the run must still see.</param>
    public void Crash(TestInstance instance, Fault fault, Func<bool> isCommitting)
    {
        lock (gate)
        {
            if (instance.IsDown)
                return;
            log.NoteInjected(fault);
            // A failover takes time, in which the claims of the instance's requests end.
            Clock.Skip(RecordOperation.Lease);
            Cluster.Remove(instance);
            instance.Disconnect();
            crashes.Enqueue(Task.Run(() => FailOverAsync(instance, isCommitting)));
        }
    }

    /// <summary>Starts moving the shard of a key to a spare, and returns when its owner admits no more calls.</summary>
    /// <returns>False: an earlier fault is already moving the shard.</returns>
    public async Task<bool> TryMoveAsync(TestInstance owner, string space, string key, Fault fault)
    {
        var host = owner.Hosts.Single(one => one.Namespace == space);
        var shard = Cluster.ShardOf(key, space).Shard;
        var spare = await TakeSpareAsync().ConfigureAwait(false);
        try
        {
            await Cluster.Server.MoveAsync(space, shard, spare.Name).ConfigureAwait(false);
        }
        catch (AdminException)
        {
            return false;
        }

        log.NoteInjected(fault);
        moves.Add((owner, space, shard));
        await Cluster.Server.WaitAsync(() => host.IsOpen(shard) && !spare.IsDown ? $"{shard} does not move." : null)
            .ConfigureAwait(false);
        return !spare.IsDown;
    }

    /// <summary>Whether an instance was told to give up the shard of a key, and admits no calls to it.</summary>
    public bool IsClosedAfterMove(TestInstance owner, string space, string key) => moves.Any(move =>
        move.Owner == owner && move.Space == space && Cluster.ShardOf(key, space).Shard == move.Shard
        && !owner.Hosts.Single(one => one.Namespace == space).IsOpen(move.Shard));

    public async Task SettleAsync()
    {
        await FinishWorkAsync().ConfigureAwait(false);
        while (LateRequests.TryDequeue(out var send))
        {
            await send().ConfigureAwait(false);
            await FinishWorkAsync().ConfigureAwait(false);
        }

        hasSettled = true;
    }

    /// <summary>Skips the delays of retries while a caller waits for an outcome.</summary>
    public async Task FinishWorkUntilAsync(CancellationToken ended)
    {
        // The scenario's own SettleAsync reports work that does not end.
        await Task.Run(() => FinishWorkAsync(ended), ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Checks what every scenario must fulfill, after it has returned.</summary>
    public async Task FinishAsync()
    {
        if (!hasSettled)
            throw new InvalidOperationException("A scenario must await run.SettleAsync() before it checks its result.");
        await SettleAsync().ConfigureAwait(false);
        if (await HasRetriesAsync().ConfigureAwait(false))
            log.AddProblem("A message, a timer or an effect still fails at the end of the run.");
        if (FindStaticState() is { } failure)
            throw failure;
    }

    public InvalidOperationException? FindStaticState() => statics?.FindChanged() is not { } name ? null : new(
        $"The static field {name} has changed. A crash loses it, and other instances never see it. Keep that data in an"
            + $" entity's State. If it is only a cache, pass: new() {{ IgnoredStatics = {{ \"{name}\" }} }}");

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(crashes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (cluster is not null)
            await cluster.DisposeAsync().ConfigureAwait(false);
    }

    private static IEnumerable<Type> ClassesOf(EntityContext context) =>
        context.Types.Values.Select(type => type.Class).Concat(context.Effects.Values.Select(effect => effect.Class));

    private static bool IsStored(OpenShard shard, StateKey value)
    {
        using var view = shard.View();
        return view.Stored(value) is not null;
    }

    private async Task<bool> HasRetriesAsync()
    {
        foreach (var (space, value) in Work.Retries)
        {
            var shards = Cluster.OwnerOf(value.Key, space).Services.GetRequiredKeyedService<OpenShards>(space);
            var shard = shards.Require(KeyHash.Of(value.Key));
            if (await shard.UseAsync(value.Key, value, IsStored, default).ConfigureAwait(false))
                return true;
        }

        return false;
    }

    private void AddServices(TestInstance instance, IServiceCollection services)
    {
        var steps = new StepInterceptor(this, instance);
        services.AddSingleton<ICommitInterceptor>(steps);
        services.AddSingleton<IStepInterceptor>(steps);
        services.AddSingleton<IStartupFilter>(new HandlerTracer(log, instance));
        services.AddLogging(logging => logging.ClearProviders().AddProvider(new TimelineLogger(this, instance)));
        services.PostConfigure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromMilliseconds(100));
    }

    private async Task<TestInstance> TakeSpareAsync()
    {
        spares.TryDequeue(out var spare);
        await Cluster.Server.UncordonAsync(spare!.Hosts).ConfigureAwait(false);
        return spare;
    }

    private async Task FailOverAsync(TestInstance instance, Func<bool> isCommitting)
    {
        var sessions = Array.ConvertAll(instance.Hosts, host => host.Session);
        await Cluster.Server.WaitAsync(() => isCommitting() ? "a commit has not ended." : null).ConfigureAwait(false);
        await instance.IsolateAsync().ConfigureAwait(false);
        await TakeSpareAsync().ConfigureAwait(false);
        await Task.WhenAll(sessions.Select(Cluster.Server.ExpireAsync)).ConfigureAwait(false);
    }

    private async Task FinishWorkAsync(CancellationToken ended = default)
    {
        for (var skippedMs = 0L; ;)
        {
            await WaitUntilIdleAsync().ConfigureAwait(false);
            if (ended.IsCancellationRequested || Work.EarliestMs(Clock.NowMs) is not { } dueMs)
                return;
            var skipMs = Math.Max(MinSkipMs, dueMs - Clock.NowMs);
            skippedMs += skipMs;
            if (skippedMs > MaxSkipMs)
                return;
            Clock.Skip(TimeSpan.FromMilliseconds(skipMs));
        }
    }

    /// <summary>The work that it waits for can reach the next fault, so it waits until there was none.</summary>
    private async Task WaitUntilIdleAsync()
    {
        int faults;
        do
        {
            lock (gate)
                faults = log.Injected.Count;
            await Task.WhenAll(crashes).ConfigureAwait(false);
            await Cluster.WaitUntilServedAsync().ConfigureAwait(false);
            await Cluster.WaitForEntitiesAsync().ConfigureAwait(false);
        }
        while (faults != log.Injected.Count);
    }
}
