using Divvy.Client.Hosting;
using Divvy.Core.Keys;
using Divvy.Rpc.Sharding;

namespace Divvy.Client.Storage;

/// <summary>Loads the resident values of a shard: in advance while the former owner serves, and then only what has
/// changed since (R31). Its methods are called one at a time.</summary>
/// <remarks>Only the engine's stamps decide whether that is enough. Without a matching note from the former owner, the
/// shard is loaded again in full.</remarks>
internal sealed class ShardArrival(EngineClient client, ShardStoreOptions options, ResidentBudget budget)
{
    /// <summary>Keys in one read.</summary>
    public const int ReadSize = 256;

    /// <summary>A standby is prepared too, and its copy is soon older than any note reaches.</summary>
    private const int MaxIdleTicks = 120;

    private int idleTicks;

    /// <summary>The values, and a stamp up to which they include every write.</summary>
    private (ShardValues Values, WriteStamp Stamp)? loaded;

    /// <summary>The database's era before the preload began.</summary>
    public long Era { get; init; }

    public long PreloadedBytes { get; private set; }

    /// <summary>Call it once a second, from any thread. False: it is no longer worth its memory.</summary>
    public bool Tick() => Interlocked.Increment(ref idleTicks) < MaxIdleTicks;

    public async Task PreloadAsync(ShardContext shard, CancellationToken cancellationToken)
    {
        var claim = ShardClaim.Of(shard);
        var first = await client.AwaitAsync(
            shard, () => client.Engine.ScanAsync(claim, "", cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        if (first.Stamp is not { Generation: > 0 } stamp)
            return;
        var values = NewValues(shard);
        if (!await ScanAsync(shard, values, first, stamp, cancellationToken).ConfigureAwait(false))
            return;
        loaded = (values, stamp);
        PreloadedBytes = values.Bytes;
    }

    /// <summary>Claims the shard and returns its values, with the stamp of the claim.</summary>
    public async Task<(ShardValues Values, WriteStamp Own)> LoadAsync(
        ShardContext shard, StoreNote? note, CancellationToken cancellationToken)
    {
        while (true)
        {
            (var early, loaded) = (loaded, null);
            // On a busy machine even the first page may outlast a short timeout.
            shard.ReportProgress();
            var (own, previous) = await client.ClaimAsync(shard, cancellationToken).ConfigureAwait(false);
            var table = ShardTable.Of(client.FindTable(shard.Namespace), ShardClaim.Of(shard));
            if (table?.HasApplied(own.Sequence) == true)
                return (LoadFromTable(shard, table, cancellationToken), own);
            if (early is var (known, stamp) && RecentWrites.Between(note, stamp, previous) is { } changed)
            {
                var refreshing = RecentWrites.PartsAfter(note, stamp) is { } parts
                    ? RefreshPartsAsync(shard, known, changed, parts, own, cancellationToken)
                    : RefreshAsync(shard, known, changed, own, cancellationToken);
                if (await refreshing.ConfigureAwait(false))
                    return (known, own);
            }

            var values = NewValues(shard);
            if (await ScanAsync(shard, values, null, own, cancellationToken).ConfigureAwait(false))
                return (values, own);
        }
    }

    /// <summary>False: it was read from a replica that lags, or the claim is lost.</summary>
    private static bool IsCurrent(StatePage page, WriteStamp stamp) => page.Stamp?.Includes(stamp) != false;

    /// <summary>A database can hold far more than fits in memory, if it was written under another limit.</summary>
    private void ThrowIfTooLarge(ShardContext shard, ShardValues values)
    {
        const int SharesThatAlwaysLoad = 4;
        var share = options.ShareOf(shard.Range);
        var isLarge = values.Bytes > options.MaxBytes || values.Bytes / SharesThatAlwaysLoad > share;
        if (client.IsDatabase && isLarge && budget.IsOverrun)
        {
            throw new ShardStoreException(
                ShardStoreFailure.Full,
                $"Shard {shard.Shard} has more than {share} bytes of values, and this instance more than twice its"
                    + " limit. Set Divvy:Store:Loading to OnDemand, or raise Divvy:Store:MaxBytes.");
        }
    }

    private ShardValues NewValues(ShardContext shard) =>
        new(shard.Shard.Value, options.ShareOf(shard.Range), new ResidentValues(options.PlainKeys));

    private ShardValues LoadFromTable(ShardContext shard, ShardTable table, CancellationToken cancellationToken)
    {
        const int KeysPerReport = 10_000;
        var values = NewValues(shard);
        var keys = 0;
        values.Load(table, () =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (++keys % KeysPerReport == 0)
                shard.ReportProgress($"{values.Count} values read");
        });
        return values;
    }

    private async Task<bool> ScanAsync(
        ShardContext shard, ShardValues into, StatePage? first, WriteStamp stamp, CancellationToken cancellationToken)
    {
        var (claim, from) = (ShardClaim.Of(shard), "");
        var countedBytes = 0L;
        try
        {
            do
            {
                var page = first ?? await client.AwaitAsync(
                    shard, () => client.Engine.ScanAsync(claim, from, cancellationToken), cancellationToken)
                    .ConfigureAwait(false);
                if (!IsCurrent(page, stamp))
                    return false;
                foreach (var entry in page.Entries)
                    into.Store(entry);
                // A shard of one page loads at once, and the servers need not hear of it.
                if (from.Length > 0 || page.Next.Length > 0)
                    shard.ReportProgress($"{into.Count} values read");
                budget.AddLoading(into.Bytes - countedBytes);
                countedBytes = into.Bytes;
                ThrowIfTooLarge(shard, into);
                first = null;
                from = page.Next;
            }
            while (from.Length > 0);
            return true;
        }
        finally
        {
            budget.AddLoading(-countedBytes);
        }
    }

    private async Task<bool> RefreshAsync(
        ShardContext shard, ShardValues values, List<string> keys, WriteStamp own, CancellationToken cancellationToken)
    {
        var claim = ShardClaim.Of(shard);
        values.ForgetReceipts(keys.ToHashSet());
        foreach (var some in keys.Where(key => shard.Range.Contains(KeyHash.Of(key))).Chunk(ReadSize))
        {
            var page = await client.AwaitAsync(
                shard, () => client.Engine.ReadAsync(claim, some, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            if (!IsCurrent(page, own))
                return false;
            Array.ForEach(some, key => values.Forget(key));
            foreach (var entry in page.Entries)
                values.Store(entry);
            shard.ReportProgress();
        }

        return true;
    }

    /// <summary>Does the same without reading the pages and receipts that have not changed.</summary>
    private async Task<bool> RefreshPartsAsync(
        ShardContext shard, ShardValues values, List<string> keys, List<StateKey> parts, WriteStamp own,
        CancellationToken cancellationToken)
    {
        var claim = ShardClaim.Of(shard);
        var changed = keys.Select(key => new StateKey(key)).Union(parts);
        foreach (var some in changed.Where(part => shard.Range.Contains(KeyHash.Of(part.Key))).Chunk(ReadSize))
        {
            var page = await client.AwaitAsync(
                shard, () => PartReads.ReadAsync(client.Engine, claim, some, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            if (!IsCurrent(page, own))
                return false;
            Array.ForEach(some, values.ForgetPart);
            foreach (var entry in page.Entries)
                values.Store(entry);
            shard.ReportProgress();
        }

        return true;
    }
}
