using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Storage;

/// <summary>Stops the application's start if its database rejects it, for example because of a wrong password. If the
/// database is only unavailable, the application starts and its shards wait.</summary>
internal sealed partial class EngineStartService(Func<IStateEngine> engine, ILogger? logger) : IHostedLifecycleService
{
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        try
        {
            await engine().StartAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (ShardStoreException failure) when (failure.Failure != ShardStoreFailure.Refused)
        {
            if (logger is not null)
                LogUnavailable(logger, failure.Message, failure.InnerException?.Message ?? "");
        }
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(Level = LogLevel.Warning, Message = "Shards will wait for the database. {Problem} {Detail}")]
    private static partial void LogUnavailable(ILogger logger, string problem, string detail);
}
