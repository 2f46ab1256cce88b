using System.Globalization;
using Divvy.Records;

namespace Divvy.Client.Storage;

/// <summary>Reads a whole shard, page by page.</summary>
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

    /// <summary>The stored values that are due until a time. It can miss those that are written meanwhile.</summary>
    public static async IAsyncEnumerable<List<(StateKey Key, long DueMs)>> FindDueAsync(
        this OpenShard shard, long untilMs)
    {
        var after = (AtMs: Bookkeeping.DueBaseMs, Key: new StateKey(""));
        var (until, from) = (Bookkeeping.ExpiryOf(untilMs), "");
        for (var hasMore = true; hasMore;)
        {
            List<(long AtMs, StateKey Key)> found;
            if (shard.Loader is null)
            {
                using var view = shard.View();
                found = [.. view.Expiring(after, until).Take(PageSize)];
                (hasMore, after) = (found.Count == PageSize, found.LastOrDefault());
            }
            else
            {
                var page = await shard.Reader.ReadAsync(
                    (engine, claim, token) => engine.FindDueAsync(claim, Bookkeeping.DueBaseMs, until, from, token))
                    .ConfigureAwait(false);
                found = [.. page.Entries.Select(entry => (entry.ExpiresMs, entry.Key))];
                (hasMore, from) = (page.Next.Length > 0, page.Next);
            }

            yield return
            [
                .. found.Where(one => Bookkeeping.Includes(one.Key.Name))
                    .Select(one => (one.Key, one.AtMs - Bookkeeping.DueBaseMs)),
            ];
        }
    }
}
