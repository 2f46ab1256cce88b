namespace Divvy.Client.Storage;

/// <summary>Reads the values of a shard that are loaded on demand. Thread-safe.</summary>
/// <remarks>An engine that is not selective reads all values of a key to find one. So the single values of a key that
/// are asked for during such a read share the next one.</remarks>
internal sealed class PartReads(OpenShard shard)
{
    /// <summary>For the keys that are being read: the read that follows, or null if nobody waits for one.</summary>
    private readonly Dictionary<string, TaskCompletionSource<StatePage>?> next = [];

    /// <inheritdoc cref="ISelectiveEngine.ReadPartsAsync"/>
    public async ValueTask<StatePage> ReadAsync(IReadOnlyList<StateKey> parts)
    {
        if (shard.Engine is ISelectiveEngine selective)
        {
            return await shard.Reader.ReadAsync((_, claim, token) => selective.ReadPartsAsync(claim, parts, token))
                .ConfigureAwait(false);
        }

        var reading = parts is [{ Name: not "" } single]
            ? Join(single.Key)
            : ReadKeysAsync([.. parts.Select(part => part.Key).Distinct()]);
        var page = await reading.ConfigureAwait(false);
        var wanted = parts.ToHashSet();
        return page with { Entries = [.. page.Entries.Where(entry => wanted.Contains(KeyCache.PartOf(entry.Key)))] };
    }

    /// <summary>Returns a read that has not begun yet, because an earlier one could miss a write.</summary>
    private Task<StatePage> Join(string key)
    {
        var read = new TaskCompletionSource<StatePage>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (next)
        {
            if (!next.TryAdd(key, null))
                return (next[key] ??= read).Task;
        }

        _ = ReadInTurnAsync(key, read);
        return read.Task;
    }

    private async Task ReadInTurnAsync(string key, TaskCompletionSource<StatePage> first)
    {
        for (var read = first; read is not null; read = TakeNext(key))
        {
            var reading = ReadKeysAsync([key]);
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            read.SetFromTask(reading);
        }
    }

    private TaskCompletionSource<StatePage>? TakeNext(string key)
    {
        lock (next)
        {
            next.Remove(key, out var read);
            if (read is not null)
                next.Add(key, null);
            return read;
        }
    }

    private async Task<StatePage> ReadKeysAsync(List<string> keys) =>
        await shard.Reader.ReadAsync((engine, claim, token) => engine.ReadAsync(claim, keys, token))
            .ConfigureAwait(false);
}
