using System.Collections.Immutable;

namespace Divvy.Core.HotKeys;

/// <summary>The most requested keys of the last seconds. Immutable. Reports from several nodes can be merged.</summary>
/// <param name="WindowSeconds">How long the window is, up to the moment of the report.</param>
/// <param name="Total">All accesses in it, those of keys that are not listed included.</param>
/// <param name="TotalCost">What they took, in microseconds.</param>
/// <param name="Top">The keys with the most accesses and those that took most, by count, descending.</param>
public sealed record KeyReport(double WindowSeconds, long Total, long TotalCost, ImmutableArray<KeyCount> Top)
{
    /// <summary>A report without requests.</summary>
    public static readonly KeyReport Empty = new(0, 0, 0, []);

    /// <summary>No key that is missing in <see cref="Top"/> has more accesses than this. 0: all keys are
    /// listed.</summary>
    public long Unlisted { get; init; }

    /// <summary>One request in this many was looked at, and counted as that many. 1: each.</summary>
    public int OneIn { get; init; } = 1;

    /// <summary>What several nodes saw in the same window, as one report. A key that some node does not list may have
    /// had up to that node's <see cref="Unlisted"/> accesses there: they count, and are part of the error.</summary>
    public static KeyReport Merge(IEnumerable<KeyReport> reports)
    {
        ArgumentNullException.ThrowIfNull(reports);
        var parts = reports.ToArray();
        if (parts.Length <= 1) return parts.Length == 0 ? Empty : parts[0];
        var unlisted = parts.Sum(part => part.Unlisted);
        var merged = new Dictionary<(ulong, string), (KeyCount Sum, long UnlistedWhereListed)>();
        foreach (var part in parts)
        {
            foreach (var key in part.Top)
            {
                var id = (key.Hash, key.Key);
                var (sum, listed) = merged.GetValueOrDefault(id, (key with { Count = 0, Error = 0, Cost = 0 }, 0));
                merged[id] = (Add(sum, key), listed + part.Unlisted);
            }
        }

        var top = merged.Values.Select(found =>
        {
            var elsewhere = unlisted - found.UnlistedWhereListed;
            return found.Sum with { Count = found.Sum.Count + elsewhere, Error = found.Sum.Error + elsewhere };
        });
        return new KeyReport(
            parts.Max(part => part.WindowSeconds),
            parts.Sum(part => part.Total),
            parts.Sum(part => part.TotalCost),
            Sorted(top))
        {
            Unlisted = unlisted,
            OneIn = parts.Max(part => part.OneIn),
        };
    }

    /// <summary>By count, then by name, so that equal windows give equal reports.</summary>
    internal static ImmutableArray<KeyCount> Sorted(IEnumerable<KeyCount> keys) =>
        [.. keys.OrderByDescending(key => key.Count).ThenBy(key => key.Key, StringComparer.Ordinal)];

    private static KeyCount Add(KeyCount sum, KeyCount key) => sum with
    {
        Count = sum.Count + key.Count,
        Error = sum.Error + key.Error,
        Cost = sum.Cost + key.Cost,
    };
}
