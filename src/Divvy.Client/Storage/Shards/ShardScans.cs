using System.Globalization;
using Divvy.StorageFormats;

namespace Divvy.Client.Storage;

/// <summary>Reads a shard's values from its engine.</summary>
internal static class ShardScans
{
    private const int HashDigits = 16;
    private const int PageSize = 1000;

    /// <summary>The hash at which the page of a cursor begins.</summary>
    /// <exception cref="ArgumentException">It is not a cursor.</exception>
    public static ulong HashOf(string from) =>
        from.Length == 0 ? 0
        : from.Length >= HashDigits
            && ulong.TryParse(from.AsSpan(0, HashDigits), NumberStyles.AllowHexSpecifier, null, out var hash) ? hash
        : throw new ArgumentException("This is not the cursor of a page.", nameof(from));

    /// <summary>A page of the stored values that have not expired.</summary>
    public static async ValueTask<StatePage> ScanAsync(
        this OpenShard shard, string from, CancellationToken cancellationToken)
    {
        // The cursor can come from a shard that was split since.
        var (hash, range) = (HashOf(from), shard.Shard.Range);
        if (hash > range.Last)
            return new([], "", null);
        from = hash < range.Start ? "" : from;
        var page = await shard.Reader
            .ReadAsync((engine, claim, token) => engine.ScanAsync(claim, from, token)).AsTask()
            .WaitAsync(cancellationToken).ConfigureAwait(false);
        var nowMs = shard.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return page with { Entries = [.. page.Entries.Where(one => one.ExpiresMs == 0 || nowMs < one.ExpiresMs)] };
    }

    /// <inheritdoc cref="IPartEngine.ReadPartsAsync"/>
    public static ValueTask<StatePage> ReadPartsAsync(this OpenShard shard, IReadOnlyList<StateKey> parts) =>
        shard.Reader.ReadAsync((engine, claim, token) => PartReads.ReadAsync(engine, claim, parts, token));

    /// <summary>The stored values that are due until a time. It can miss those that are written meanwhile.</summary>
    /// <param name="shard">The shard.</param>
    /// <param name="untilMs">Unix time.</param>
    /// <param name="purpose">What they are due for.</param>
    /// <param name="afterMs">What is due until this time is not needed.</param>
    public static async IAsyncEnumerable<List<(StateKey Key, long DueMs)>> FindDueAsync(
        this OpenShard shard, long untilMs, DuePurpose purpose = DuePurpose.Work, long afterMs = 0)
    {
        var start = DueTimes.StartOf(purpose);
        var end = DueTimes.Encode(untilMs, purpose);
        await foreach (var page in FindExpiringAsync(shard, start + afterMs, end).ConfigureAwait(false))
        {
            var due = page.Where(one => Bookkeeping.Includes(one.Key.Name));
            yield return [.. due.Select(one => (one.Key, one.AtMs - start))];
        }
    }

    private static async IAsyncEnumerable<IReadOnlyList<(long AtMs, StateKey Key)>> FindExpiringAsync(
        OpenShard shard, long afterMs, long untilMs)
    {
        var after = (AtMs: afterMs, Key: new StateKey(""));
        var from = "";
        for (var hasMore = true; hasMore;)
        {
            List<(long AtMs, StateKey Key)> found;
            if (shard.Table is { } table)
            {
                // If the table has only just come, values of the last time are found twice.
                foreach (var page in table.Expiring(Math.Max(afterMs, after.AtMs - 1), untilMs).Chunk(PageSize))
                    yield return shard.IsOpen ? page : throw shard.Left(wasSent: false);
                yield break;
            }

            if (shard.Loader is null)
            {
                using var view = shard.View();
                if (shard.Table is not null)
                    continue;
                found = [.. view.Expiring(after, untilMs).Take(PageSize)];
                hasMore = found.Count == PageSize;
                after = found.LastOrDefault();
            }
            else
            {
                var page = await shard.Reader.ReadAsync(
                    (engine, claim, token) => engine.FindDueAsync(claim, afterMs, untilMs, from, token))
                    .ConfigureAwait(false);
                found = [.. page.Entries.Select(entry => (entry.ExpiresMs, entry.Key))];
                hasMore = page.Next.Length > 0;
                from = page.Next;
            }

            yield return found;
        }
    }
}
