using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>Stores one page of a shard's values in the form that this build writes.</summary>
/// <remarks>A value is replaced only if it has not changed since it was read, so no update is lost. A write in between
/// can still have copied a former part, so the command repeats until a pass finds nothing.</remarks>
internal sealed class OperatorRewrites(OpenShard shard, ValueRewriter rewriter)
{
    /// <summary>Leaves most of the shard's write queue to the application.</summary>
    private const int MaxWritesInFlight = 250;

    private readonly OperatorResponse response = new() { Outcome = OperatorOutcome.Done };

    /// <summary>Replaces a value's bytes if it is unchanged. It keeps its expiry or due time.</summary>
    public static async Task ReplaceAsync(OpenShard shard, StateKey key, StoredValue read, byte[] bytes)
    {
        var hold = shard.Loader?.Take([key], isUse: false);
        try
        {
            await (hold?.Loaded ?? Task.CompletedTask).ConfigureAwait(false);
            await shard.TransactAsync(key.Key, Replace, CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            if (hold is { } held)
                shard.Loader!.Release(held);
        }

        bool Replace(ShardTransaction transaction)
        {
            if (transaction.Find(key) is { } current && current.Memory.Span.SequenceEqual(read.Memory.Span))
                transaction.Store(key, new(bytes, current.TimeMs) { Purpose = current.Purpose });
            return true;
        }
    }

    public async Task<OperatorResponse> RunAsync(StatePage page)
    {
        foreach (var entries in page.Entries.Where(entry => entry.Value is not null).Chunk(MaxWritesInFlight))
            await Task.WhenAll(entries.Select(RewriteAsync)).ConfigureAwait(false);
        response.Scanned = page.Entries.Count;
        return response;
    }

    private async Task RewriteAsync(StateEntry entry)
    {
        try
        {
            var value = EntryCodec.Decode(entry.Value!.Value, entry.ExpiresMs);
            if (!value.IsLive(shard.NowMs) || !await TryRewriteAsync(entry.Key, value).ConfigureAwait(false))
                return;
            lock (response)
                response.Changed++;
        }
        catch (Exception failure) when (failure
            is not (OutOfMemoryException or ShardStoreException { Failure: not ShardStoreFailure.TooLarge }))
        {
            // A migration can throw anything.
            lock (response)
            {
                response.Kept++;
                response.WhyKept = $"'{entry.Key}': {failure.SafeMessage()}";
            }
        }
    }

    private async Task<bool> TryRewriteAsync(StateKey key, StoredValue value)
    {
        if (Bookkeeping.Includes(key.Name) || rewriter.IsState(key.Name))
            return shard.Worker is { } worker && await worker.RewriteAsync(key, value, rewriter).ConfigureAwait(false);
        if (rewriter.RewriteNamed(key.Name, value.Memory.Span) is not { } bytes)
            return false;
        await ReplaceAsync(shard, key, value, bytes).ConfigureAwait(false);
        return true;
    }
}
