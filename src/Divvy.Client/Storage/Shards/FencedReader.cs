namespace Divvy.Client.Storage;

/// <summary>Reads a shard from the engine, and closes the shard if the engine shows that it is fenced. Thread-safe,
/// but only one thread may call <see cref="Tick"/>.</summary>
internal sealed class FencedReader(OpenShard shard, Committer committer, IShardServices services)
{
    private long sequenceAtLastTick;
    private Task fenceCheck = Task.CompletedTask;

    /// <summary>Reads from the engine, and checks that the result includes every acknowledged write.</summary>
    public async ValueTask<StatePage> ReadAsync(
        Func<IStateEngine, ShardClaim, CancellationToken, ValueTask<StatePage>> read)
    {
        var client = services.Client;
        var acknowledged = shard.Acknowledged;
        try
        {
            var page = await client.ReadAsync(token => read(client.Engine, shard.Claim, token), shard.Closed)
                .ConfigureAwait(false);
            if (page.Stamp?.Includes(acknowledged) != false)
                return page;
        }
        catch (OperationCanceledException)
        {
            throw shard.Left(wasSent: false);
        }

        services.Fence(shard, null);
        throw client.IsDatabase
            ? new(ShardStoreFailure.Unavailable, $"{shard.Shard} has a later owner, or the database has lost writes.")
            : shard.Left(wasSent: false);
    }

    /// <summary>Checks the fence if nothing was written since the last call. A write checks the fence itself. Without
    /// either, a former owner would serve from its memory for ever.</summary>
    public void Tick()
    {
        if (services.Client.Guard?.HasEnded(shard.Era) == true)
        {
            services.Fence(shard, null);
            return;
        }

        var current = committer.Sequence;
        if (current == sequenceAtLastTick && services.Client.Guard?.IsReady == true && fenceCheck.IsCompleted)
            fenceCheck = CheckFenceAsync();
        sequenceAtLastTick = current;
    }

    private async Task CheckFenceAsync()
    {
        try
        {
            await ReadAsync(static (engine, claim, token) => engine.ReadAsync(claim, [], token)).ConfigureAwait(false);
        }
        catch (ShardStoreException)
        {
            // The read has closed a shard that is fenced, and the client reports a database that fails.
        }
    }
}
