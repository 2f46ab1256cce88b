using Divvy.Client.Hosting;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Storage;

/// <summary>Claims and loads a shard again after the database has fenced its owner or has begun another era, or after
/// a commit has failed unexpectedly. Thread-safe.</summary>
/// <param name="gate">The lock of <see cref="OpenShards"/>.</param>
/// <param name="lifecycle">Loads the shard.</param>
/// <param name="client">The engine.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class ShardReloader(
    Lock gate, ShardLifecycle lifecycle, EngineClient client, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan retryDelay = TimeSpan.FromSeconds(1);

    /// <summary>The fenced shards, each with what cancels its reload.</summary>
    private readonly Dictionary<OpenShard, CancellationTokenSource> reloads = [];

    /// <summary>Registers a reload, or returns null if the shard has one. Call it under the lock.</summary>
    public CancellationTokenSource? TryBegin(OpenShard fenced)
    {
        if (reloads.ContainsKey(fenced))
            return null;
        var stop = new CancellationTokenSource();
        reloads[fenced] = stop;
        return stop;
    }

    /// <summary>Cancels the shard's reload, if it has one. Call it under the lock.</summary>
    public void Cancel(OpenShard fenced)
    {
        if (reloads.Remove(fenced, out var stop))
            _ = stop.CancelSafelyAsync();
    }

    /// <summary>Retries until the shard is loaded, has another owner, or the reload is cancelled.</summary>
    public async Task ReloadAsync(OpenShard fenced, Exception? unexpected, CancellationToken stop)
    {
        if (unexpected is not null)
        {
            // The cause may last, and the shard's due work would meet it again at once.
            await Task.Delay(retryDelay, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!stop.IsCancellationRequested)
                LogCommitFailed(logger, unexpected, fenced.Shard);
        }

        while (!await TryReloadAsync(fenced, stop).ConfigureAwait(false) && !stop.IsCancellationRequested)
            await Task.Delay(retryDelay, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate)
            reloads.Remove(fenced);
    }

    /// <summary>Throws if a matching shard is owned, but is being loaded again.</summary>
    /// <exception cref="ShardStoreException">There is such a shard.</exception>
    public void RejectIfReloading(Predicate<ShardContext> which)
    {
        lock (gate)
        {
            if (reloads.Keys.FirstOrDefault(open => which(open.Shard)) is { } reloading)
            {
                throw new ShardStoreException(
                    ShardStoreFailure.Unavailable,
                    $"{reloading.Shard} is being loaded again. {client.Problem}".TrimEnd());
            }
        }
    }

    /// <summary>Returns false if the database does not respond or memory is short, so that a retry can help.</summary>
    private async Task<bool> TryReloadAsync(OpenShard fenced, CancellationToken stop)
    {
        var shard = fenced.Shard;
        try
        {
            stop.ThrowIfCancellationRequested();
            if (!client.IsDatabase)
            {
                await lifecycle.LoadAsync(shard, null, stop).ConfigureAwait(false);
                return true;
            }

            // The connection may now lead to another copy of the database.
            if (client.Guard is { } guard && !await guard.RenewAsync().ConfigureAwait(false))
                return false;
            var fence = await client.AwaitAsync(shard, () => client.Engine.ReadAsync(fenced.Claim, [], stop), stop)
                .ConfigureAwait(false);
            await lifecycle.LoadAsync(shard, null, stop).ConfigureAwait(false);
            if (fenced.Era != 0 && fence.Stamp?.Includes(fenced.Acknowledged) == true)
                return true;
            client.Guard?.NoteLostWrites();
            LogReloaded(logger, shard);
        }
        catch (ShardStoreException) when (client.Guard?.Health.GivesUp == true)
        {
            return false;
        }
        catch (OutOfMemoryException)
        {
            return false;
        }
        catch (Exception failure)
        {
            if (!stop.IsCancellationRequested)
                LogReloadFailed(logger, failure, shard);
        }

        return true;
    }

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The database has lost acknowledged writes of {Shard}, as in a failover to an asynchronous replica."
            + " The shard continues with what the database has.")]
    private static partial void LogReloaded(ILogger logger, ShardContext shard);

    [LoggerMessage(Level = LogLevel.Error, Message = "A write of {Shard} failed unexpectedly; loading it again.")]
    private static partial void LogCommitFailed(ILogger logger, Exception failure, ShardContext shard);

    [LoggerMessage(Level = LogLevel.Error, Message = "{Shard} could not be loaded again.")]
    private static partial void LogReloadFailed(ILogger logger, Exception failure, ShardContext shard);
}
