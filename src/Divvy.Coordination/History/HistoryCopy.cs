using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.History;

/// <summary>Divides a history into pages for a server that has started.</summary>
internal static class HistoryCopy
{
    /// <summary>A page shares its connection with Raft's heartbeats.</summary>
    public const int PageBytes = 256 << 10;

    /// <summary>The entries after a position. Positions are ordered, so changes between two pages skip nothing.
    /// </summary>
    public static HistoryPage PageOf(ClusterHistory history, string after)
    {
        var (page, bytes) = (new HistoryPage { SinceMs = history.SinceMs }, 0);
        var items = ItemsOf(history).Where(item => string.CompareOrdinal(item.Position, after) > 0)
            .OrderBy(item => item.Position, StringComparer.Ordinal);
        foreach (var (position, make) in items)
        {
            page.Entries.Add(make());
            if ((bytes += page.Entries[^1].CalculateSize()) < PageBytes)
                continue;
            page.After = position;
            break;
        }
        return page;
    }

    /// <summary>Reporters come first, so that the receiver does not count again what the series contain.</summary>
    private static IEnumerable<(string Position, Func<HistoryEntry> Make)> ItemsOf(ClusterHistory history)
    {
        foreach (var reporter in history.Traffic.ExportReporters())
            yield return ($"1/{reporter.Reporter:x}", () => new() { Reporter = reporter });
        foreach (var mark in history.Marks.Of(null))
            yield return ($"2/{mark.Namespace}/{mark.Kind}/{mark.Id}", () => new() { Mark = mark });
        foreach (var session in history.Gone.Select(null, gone => gone.Session))
            yield return ($"3/{session:x}", () => new() { Gone = history.Gone.Export(session) });
        foreach (var key in history.Traffic.Keys())
        {
            var position = $"4/{key.Kind:D}/{key.Namespace}/{key.Name}";
            yield return (position, () => new() { Series = history.Traffic.Export(key) });
        }
    }
}
