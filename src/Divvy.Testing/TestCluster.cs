using System.Collections.Immutable;
using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Core.Assignment;
using Divvy.Core.Keys;
using Divvy.Entities;
using Divvy.Testing.Transport;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.Mvc.Testing.Handlers;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Testing;

#pragma warning disable RS0026 // The first parameter tells the two StartAsync apart.

/// <summary>Runs several instances of an application and their server in memory, in this process. Clusters share
/// nothing, so tests can run in parallel.</summary>
/// <remarks>Shards move only when the test causes it. Each operation completes when all shards are served again, or
/// throws a <see cref="TimeoutException"/> that explains why one is not. Requests can run at any time, but start only
/// one operation at a time.</remarks>
public sealed class TestCluster : IAsyncDisposable
{
    private readonly Action<TestInstance> launch;
    private readonly List<TestInstance> created = [];
    private volatile ImmutableList<TestInstance> running = [];
    private int requests;

    private TestCluster(Action<TestInstance> launch, TestClusterOptions options) =>
        (this.launch, Options, Server) = (launch, options, new ClusterServer(options.Timeout));

    /// <summary>The running instances, oldest first.</summary>
    public IReadOnlyList<TestInstance> Instances => running;

    internal TestClusterOptions Options { get; }

    internal ClusterServer Server { get; }

    internal InMemoryNetwork Network { get; } = new();

    internal TestEffects Effects { get; } = new();

    /// <summary>Starts instances of an application one after another, and waits until they serve all shards.</summary>
    /// <typeparam name="TProgram">A type in the application's assembly, usually <c>Program</c>.</typeparam>
    /// <param name="instances">The number of instances, at least one.</param>
    /// <param name="configure">Sets the clock, the number of shards or test services.</param>
    public static Task<TestCluster> StartAsync<TProgram>(
        int instances = 3, Action<TestClusterOptions>? configure = null)
        where TProgram : class => StartAsync(new WebApplicationFactory<TProgram>(), instances, configure);

    /// <summary>Starts instances with a factory's customizations. The factory is not started or disposed.</summary>
    public static async Task<TestCluster> StartAsync<TProgram>(
        WebApplicationFactory<TProgram> factory, int instances = 3, Action<TestClusterOptions>? configure = null)
        where TProgram : class
    {
        ArgumentNullException.ThrowIfNull(factory);
        ArgumentOutOfRangeException.ThrowIfLessThan(instances, 1);
        var options = new TestClusterOptions();
        configure?.Invoke(options);
        var cluster = new TestCluster(instance => Launch(factory, instance), options);
        try
        {
            await cluster.AddAsync(instances).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Creates a round-robin client for the instances. It keeps cookies and follows redirects.</summary>
    public HttpClient CreateClient() => CreateClient(CreateHandler());

    /// <summary>Creates a round-robin handler for gRPC, SignalR and WebSocket clients. Use it with
    /// <c>http://localhost</c>.</summary>
    public HttpMessageHandler CreateHandler() => new BalancingHandler(() => running is [_, ..] all
        ? all[(int)((uint)(Interlocked.Increment(ref requests) - 1) % all.Count)].Invoker
        : throw new HttpRequestException("No instance of the test cluster is running."));

    /// <summary>The instance that owns a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="space">Its namespace, if the application hosts several.</param>
    public TestInstance OwnerOf(string key, string? space = null)
    {
        var owner = ShardOf(key, NamespaceOf(space)).Owner?.Instance.Value;
        return running.Find(instance => instance.Name == owner)
            ?? throw new InvalidOperationException($"No running instance owns '{key}'.");
    }

    /// <summary>Moves the shard of a key, with state transfer, and returns its new owner.</summary>
    /// <param name="key">The key.</param>
    /// <param name="to">The new owner. Default: the instance after the current owner.</param>
    /// <param name="space">The key's namespace, if the application hosts several.</param>
    /// <exception cref="InvalidOperationException">There is no other instance, or a handler failed and the shard did
    /// not move.</exception>
    public async Task<TestInstance> MoveAsync(string key, TestInstance? to = null, string? space = null)
    {
        space = NamespaceOf(space);
        to ??= running.Count > 1
            ? running[(running.IndexOf(OwnerOf(key, space)) + 1) % running.Count]
            : throw new InvalidOperationException("There is no other instance to move the shard to.");
        await Server.MoveAsync(space, ShardOf(key, space).Shard, to.Name).ConfigureAwait(false);
        await WaitUntilServedAsync().ConfigureAwait(false);
        return OwnerOf(key, space) == to ? to : throw new InvalidOperationException(
            $"The shard of '{key}' did not move to {to}: {ShardOf(key, space).Reason}");
    }

    /// <summary>Starts one more instance, and moves its share of the shards to it.</summary>
    /// <exception cref="InvalidOperationException">Its build does not fit the stored data. It has been stopped, and the
    /// message names each change.</exception>
    public async Task<TestInstance> AddInstanceAsync()
    {
        await AddAsync(1).ConfigureAwait(false);
        var added = running[^1];
        foreach (var host in added.Hosts)
        {
            var shards = Server.State.Get(host.Namespace).Shards.Values.Select(shard => shard.Record).ToList();
            // From whoever has the most.
            var moving = shards.Where(shard => shard.Owner?.Instance != host.InstanceId)
                .GroupBy(shard => shard.Owner).SelectMany(owned => owned.Index())
                .OrderByDescending(one => one.Index).Take(shards.Count / running.Count);
            await Task.WhenAll(moving.Select(one => Server.MoveAsync(host.Namespace, one.Item.Shard, added.Name)))
                .ConfigureAwait(false);
        }
        await WaitUntilServedAsync().ConfigureAwait(false);
        return added;
    }

    /// <summary>Waits until the entities' timers that are due have fired, and their messages, effects and projections
    /// are done or wait for a retry. Call it after you advance <see cref="TestClusterOptions.TimeProvider"/>.
    /// </summary>
    /// <exception cref="TimeoutException">They still cause more work after <see cref="TestClusterOptions.Timeout"/>.
    /// </exception>
    public async Task WaitForEntitiesAsync()
    {
        var start = Stopwatch.GetTimestamp();
        // Idle twice with nothing started between, because one shard can give work to another that was seen idle.
        for (var (before, now) = (default(long?), StartedIfIdle()); now is null || now != before;)
        {
            if (Stopwatch.GetElapsedTime(start) > Options.Timeout && !Debugger.IsAttached)
                throw new TimeoutException($"Timers, messages or effects are still running after {Options.Timeout}.");
            await Task.Delay(1).ConfigureAwait(false);
            (before, now) = (now, StartedIfIdle());
        }
    }

    /// <summary>Runs a delegate instead of a method of an effect, on all instances and from the next attempt on. The
    /// method's retry policy and timeout still apply, and its class is not created.</summary>
    /// <param name="method">The method, as <c>nameof(Payments.Charge)</c>.</param>
    /// <param name="replacement">It can take the first arguments of the method, an <see cref="EffectInfo"/> and a
    /// <see cref="CancellationToken"/>, and returns the method's result or a task of it. Null restores the method.
    /// </param>
    /// <exception cref="ArgumentException">There is no such method, or the delegate does not fit it.</exception>
    public void ReplaceEffect<TEffect>(string method, Delegate? replacement)
        where TEffect : Effect => Effects.Replace<TEffect>(method, replacement);

    /// <summary>Crashes the instance on which the next effect of a class succeeds, before its result is stored. The
    /// next owner then runs the effect again. Call it first, then start the effect, and then await the task.</summary>
    /// <returns>Completes when the other instances serve the shards.</returns>
    /// <exception cref="TimeoutException">No such effect has succeeded within <see cref="TestClusterOptions.Timeout"/>.
    /// </exception>
    public async Task CrashAfterNextEffectAsync<TEffect>()
        where TEffect : Effect
    {
        var patience = Debugger.IsAttached ? Timeout.InfiniteTimeSpan : Options.Timeout;
        var instance = await Effects.HoldNextResultAsync(typeof(TEffect)).WaitAsync(patience).ConfigureAwait(false);
        await instance.CrashAsync().ConfigureAwait(false);
    }

    /// <summary>Fails the next write of any <see cref="ShardStore"/> with a <see cref="ShardStoreException"/>; nothing
    /// is stored. Each call fails one more write.</summary>
    /// <param name="failure"><see cref="ShardStoreFailure.Refused"/> or <see cref="ShardStoreFailure.Full"/>.</param>
    public void FailNextWrite(ShardStoreFailure failure = ShardStoreFailure.Refused) => Server.FailNextWrite(failure);

    /// <summary>Stops all instances immediately, without moving shards.</summary>
    public async ValueTask DisposeAsync()
    {
        running = [];
        try
        {
            await Task.WhenAll(created.Select(instance => instance.KillAsync())).ConfigureAwait(false);
        }
        finally
        {
            created.ForEach(instance => instance.Invoker.Dispose());
            await Server.DisposeAsync().ConfigureAwait(false);
        }
    }

    internal static HttpClient CreateClient(HttpMessageHandler handler) =>
        new(new RedirectHandler { InnerHandler = new CookieContainerHandler { InnerHandler = handler } })
        {
            BaseAddress = new Uri("http://localhost"),
        };

    internal void Remove(TestInstance instance) => running = running.Contains(instance)
        ? running.Remove(instance)
        : throw new InvalidOperationException($"{instance} is not running.");

    internal Task WaitUntilServedAsync() => Server.WaitUntilServedAsync([.. running.SelectMany(one => one.Hosts)]);

    internal ShardRecord ShardOf(string key, string space) =>
        Server.State.Get(space).Shards.Values.Select(shard => shard.Record)
            .First(shard => shard.Range.Contains(KeyHash.Of(key)));

    private static void Launch<TProgram>(WebApplicationFactory<TProgram> factory, TestInstance instance)
        where TProgram : class
    {
        WebApplicationFactory<TProgram> own;
        Exception? cause = null;
        // The factory keeps a list of those derived from it.
        lock (factory)
            own = factory.WithWebHostBuilder(builder => instance.Configure(builder.ConfigureServices(Observe)));
        own.UseKestrel();
        try
        {
            own.StartServer();
        }
        catch (ObjectDisposedException) when (cause is not null)
        {
            ExceptionDispatchInfo.Throw(cause);
        }

        instance.Attach(own, own.Services);

        void Observe(IServiceCollection services) => ObservedHost.Install(services, failure => cause = failure);
    }

    private async Task AddAsync(int count)
    {
        List<TestInstance> added =
            [.. Enumerable.Range(created.Count + 1, count).Select(n => new TestInstance(this, $"instance-{n}"))];
        created.AddRange(added);
        // The factory blocks while the application starts, and the application needs the thread pool for that. They
        // start one after another, because a program may create its tables first, which two cannot do at once.
        await Task.Factory.StartNew(
            () => added.ForEach(launch), default, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            .ConfigureAwait(false);
        List<ShardHost> hosts = [.. added.SelectMany(instance => instance.Hosts)];
        await Server.WaitForSessionsAsync(hosts).ConfigureAwait(false);
        await Server.WaitForVerdictsAsync(hosts).ConfigureAwait(false);
        await ThrowIfRejectedAsync(added, hosts).ConfigureAwait(false);
        var uncordoned = Options.HasOneOwner
            ? Server.UncordonAsync(added[0].Hosts)
            : Task.WhenAll(hosts.Select(host => host.Namespace).Distinct().Select(Server.UncordonAllAsync));
        await uncordoned.ConfigureAwait(false);
        running = running.AddRange(added);
        await WaitUntilServedAsync().ConfigureAwait(false);
    }

    private async Task ThrowIfRejectedAsync(List<TestInstance> added, List<ShardHost> hosts)
    {
        foreach (var host in hosts)
        {
            if (host.Options.Store?.ShapeRejection is not { } rejection)
                continue;
            var sessions = hosts.ConvertAll(one => one.Session);
            await Task.WhenAll(added.Select(instance => instance.KillAsync())).ConfigureAwait(false);
            await Task.WhenAll(sessions.Select(Server.ExpireAsync)).ConfigureAwait(false);
            throw new InvalidOperationException($"{host.InstanceId} serves no shard of {host.Namespace}. {rejection}");
        }
    }

    private long? StartedIfIdle() => running
        .SelectMany(one => one.EntityShards)
        .Aggregate((long?)0, (sum, shard) => sum + shard.StartedIfIdle);

    private string NamespaceOf(string? space) => HostedNamespaces.Resolve(
        running is [var first, ..] ? first.Services : throw new InvalidOperationException("No instance is running."),
        space, "The test", "space: \"...\"");
}
