using Divvy.Entities;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Testing;

#pragma warning disable RS0026 // The first parameter tells the two StartAsync apart.

/// <summary>One run of a scenario in a <see cref="FaultExplorer"/>. Call <c>StartAsync</c> first.</summary>
public sealed class ScenarioRun
{
    private readonly FaultyCluster cluster;

    internal ScenarioRun(FaultyCluster cluster) => this.cluster = cluster;

    /// <summary>The services of an instance that owns no shard and never crashes.</summary>
    public IServiceProvider Services => cluster.Front.Services;

    /// <summary>Calls entities from that instance.</summary>
    public EntityClient Entities => Services.GetRequiredService<EntityClient>();

    /// <summary>Starts the application in a new test cluster, which is stopped after the run.</summary>
    /// <typeparam name="TProgram">A type in the application's assembly, usually <c>Program</c>.</typeparam>
    /// <param name="configure">Sets test services, or the time at which the clock starts. There are four shards by
    /// default.</param>
    public Task StartAsync<TProgram>(Action<TestClusterOptions>? configure = null)
        where TProgram : class => StartAsync(new WebApplicationFactory<TProgram>(), configure);

    /// <summary>Starts it with a factory's customizations. The factory is not started or disposed.</summary>
    public Task StartAsync<TProgram>(
        WebApplicationFactory<TProgram> factory, Action<TestClusterOptions>? configure = null)
        where TProgram : class => cluster.StartAsync(factory, configure);

    /// <summary>Creates a client that keeps cookies and follows redirects. A request with the header
    /// <c>Idempotency-Key</c> gets faults, and is retried as a careful client would. Any other is sent once.</summary>
    public HttpClient CreateClient() => TestCluster.CreateClient(new KeyedRequestHandler(cluster));

    /// <summary>Queues a callback of another system, such as a webhook. It runs when the scenario next settles. If a
    /// fake queues it during an effect, then in one run it arrives before that effect's result.</summary>
    /// <param name="callback">Runs once, and fails the run if it throws. Its client acts as a sender of webhooks: it
    /// repeats each request after a crash, a lost response or any status but 2xx, and sometimes without a cause.
    /// </param>
    public void QueueCallback(Func<HttpClient, Task> callback)
    {
        ArgumentNullException.ThrowIfNull(callback);
        if (cluster.Attempt.Value?.TryQueueEarly(SendAsync) != true)
            cluster.LateRequests.Enqueue(SendAsync);

        async Task SendAsync()
        {
            using var client = TestCluster.CreateClient(new WebhookHandler(cluster));
            await callback(client).ConfigureAwait(false);
        }
    }

    /// <summary>Creates a handler for <c>AddHttpMessageHandler</c>. Each request that an effect sends through it gets a
    /// connection error, the status 503, a lost response and a crash after it, each in a run of its own. Other
    /// requests pass unchanged.</summary>
    public DelegatingHandler CreateFaultHandler() => new FaultHandler(cluster);

    /// <summary>Marks a point inside an effect that gets an error in one run, and a crash in another. Call it from a
    /// fake or an interceptor, for example before each database write. Outside of an effect it does nothing.</summary>
    /// <param name="name">Names the step in reports, such as <c>save</c>.</param>
    /// <exception cref="IOException">The point has got a fault, or its instance has crashed.</exception>
    public void FaultPoint(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        cluster.Attempt.Value?.ReachPoint(name);
    }

    /// <inheritdoc cref="TestCluster.ReplaceEffect"/>
    public void ReplaceEffect<TEffect>(string method, Delegate? replacement)
        where TEffect : Effect => cluster.Cluster.ReplaceEffect<TEffect>(method, replacement);

    /// <summary>Waits until all shards are served, and all messages, effects, due timers and callbacks are done. The
    /// clock skips up to a minute for their retries. Call it before you check an invariant.</summary>
    public Task SettleAsync() => cluster.SettleAsync();

    /// <summary>Settles, moves the clock of all instances forward in one step, and settles again.</summary>
    public async Task AdvanceAsync(TimeSpan time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        await SettleAsync().ConfigureAwait(false);
        cluster.Log.Add($"The clock advances by {time}");
        cluster.Clock.Skip(time);
        await SettleAsync().ConfigureAwait(false);
    }
}
