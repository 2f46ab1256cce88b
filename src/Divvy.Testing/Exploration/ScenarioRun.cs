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
    public HttpClient CreateClient() => TestCluster.CreateClient(new FaultyClientHandler(cluster));

    /// <inheritdoc cref="TestCluster.ReplaceEffect"/>
    public void ReplaceEffect<TEffect>(string method, Delegate? replacement)
        where TEffect : Effect => cluster.Cluster.ReplaceEffect<TEffect>(method, replacement);

    /// <summary>Waits until all shards are served, and all messages, effects and due timers are done. The clock skips
    /// up to a minute for their retries. Call it before you check an invariant.</summary>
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
