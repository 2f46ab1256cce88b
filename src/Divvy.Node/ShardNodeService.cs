using Divvy.Client.Registration;
using Divvy.Node.Life;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Divvy.Node;

/// <summary>Runs a node around the application's shard host: the host starts once the node is in its cluster, and the
/// node stops after the host has given its shards away. A node that cannot go on ends the application.</summary>
internal sealed class ShardNodeService(
    ShardNode node, IServiceProvider services, IHostApplicationLifetime lifetime, ILogger<ShardNode> logger)
    : IHostedLifecycleService
{
    private readonly ILogger logger = logger.Escaped();
    private Task watching = Task.CompletedTask;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // Not before: an application that cannot have its own port must not have become a voter.
    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        try
        {
            services.GetServices<IHostedService>().OfType<ShardHostService>().FirstOrDefault()
                ?.BeginWarmUp(cancellationToken);
            await node.Runtime.StartAsync(cancellationToken);
            watching = WatchAsync();
        }
        catch (OperationCanceledException) when (lifetime.ApplicationStopping.IsCancellationRequested)
        {
            // Told to stop while it still waited for its cluster: that is a good end as well.
        }
    }

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        node.Runtime.AnnounceStop();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        await node.DisposeAsync();
        await watching;
    }

    private async Task WatchAsync()
    {
        await node.Runtime.Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (node.Runtime.Running.Exception?.InnerException is not { } failure)
            return;
        logger.Failed(failure);
        lifetime.StopApplication();
        await node.Runtime.Running;
    }
}
