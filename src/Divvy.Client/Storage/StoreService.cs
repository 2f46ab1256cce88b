using Divvy.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Storage;

/// <summary>Runs the store of a namespace with its application. It stops the application's start if its database
/// rejects it, for example because of a wrong password. If the database is only unavailable, the application starts and
/// its shards wait.</summary>
internal sealed partial class StoreService(IServiceProvider services, string space) : IHostedLifecycleService
{
    private OpenShards? shards;

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        shards = services.GetRequiredKeyedService<OpenShards>(space);
        // All hosted services exist by now, so the entities have declared their places.
        _ = Task.Run(() => ShapeDecision.WarmUp(shards.Shapes), CancellationToken.None);
        try
        {
            await shards.Client.Engine.StartAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (ShardStoreException failure) when (failure.Failure != ShardStoreFailure.Refused)
        {
            if (services.GetService<ILogger<ShardStore>>()?.Escaped() is { } logger)
                LogUnavailable(logger, failure.SafeMessage(), failure.InnerException?.SafeMessage() ?? "");
        }

        var name = services.GetRequiredKeyedService<StoreSetup>(space).ClusterName;
        _ = shards.RunAsync(services.GetRequiredKeyedService<ShardHost>(space), name);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>The host has stopped by now, and a node's server has not.</summary>
    public Task StopAsync(CancellationToken cancellationToken) =>
        shards?.Client.Guard?.FlushAsync() ?? Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(Level = LogLevel.Warning, Message = "Shards will wait for the database. {Problem} {Detail}")]
    private static partial void LogUnavailable(ILogger logger, string problem, string detail);
}
