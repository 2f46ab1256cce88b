namespace Divvy.Client.Storage;

/// <summary>Deletes the expired values of a shard that are not in memory. It loads their keys, so that each deletion is
/// an ordinary write that cannot overtake a newer value. <see cref="Tick"/> is thread-safe.</summary>
internal sealed class ExpirySweep(OpenShard shard, KeyLoader loader, TimeProvider time)
{
    private const int IdleTicks = 3;
    private const int MaxPages = 20;

    private string from = "";
    private int ticksLeft = 1;

    public void Tick()
    {
        if (Interlocked.Decrement(ref ticksLeft) == 0)
            _ = RunAsync();
    }

    private async Task RunAsync()
    {
        try
        {
            for (var pages = 0; pages < MaxPages && await DeletePageAsync().ConfigureAwait(false); pages++)
            {
            }
        }
        catch (ShardStoreException)
        {
            // The failure is logged, and the next run continues.
        }
        finally
        {
            Volatile.Write(ref ticksLeft, from.Length > 0 ? 1 : IdleTicks);
        }
    }

    /// <summary>True: more values are probably due.</summary>
    private async Task<bool> DeletePageAsync()
    {
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var page = await shard.Reader
            .ReadAsync((engine, claim, token) => engine.FindDueAsync(claim, 0, nowMs, from, token))
            .ConfigureAwait(false);
        if (page.Entries.Count > 0)
        {
            var parts = page.Entries.Select(entry => KeyCache.PartOf(entry.Key)).Distinct();
            var hold = loader.Take([.. parts], isUse: false);
            try
            {
                await hold.Loaded.ConfigureAwait(false);
                shard.Expire();
                await shard.Written.ConfigureAwait(false);
            }
            finally
            {
                loader.Release(hold);
            }
        }

        from = page.Next;
        return page.Entries.Count > 0 && from.Length > 0;
    }
}
