namespace Divvy.Coordination.History.Series;

/// <summary>A limited number of series of one kind. When it is full, a new series replaces one that has been silent
/// for a minute, or, if it has failures, one that has had none. Not thread-safe.</summary>
internal sealed class SeriesTable(SeriesKind kind, int capacity)
{
    private const int MarginSeconds = 60;

    private readonly Dictionary<SeriesKey, TrafficSeries> all = [];

    /// <summary>No series is worth less, so a full table rejects most newcomers without a search.</summary>
    private long leastWorth;

    public IReadOnlyDictionary<SeriesKey, TrafficSeries> All => all;

    /// <summary>Null: there is no room.</summary>
    public TrafficSeries? GetOrAdd(SeriesKey key, long lastSecond, long lastFailure)
    {
        if (all.TryGetValue(key, out var known))
            return known;
        var worth = Math.Max(lastSecond, lastFailure + TrafficSeries.HourSeconds);
        if (all.Count >= capacity && !TryEvict(worth - MarginSeconds))
            return null;
        leastWorth = Math.Min(leastWorth, worth);
        return all[key] = new TrafficSeries(kind);
    }

    public void RemoveSilentSince(long second)
    {
        foreach (var (key, series) in all)
        {
            if (series.LastSecond < second)
                all.Remove(key);
        }
    }

    private bool TryEvict(long below)
    {
        if (leastWorth >= below)
            return false;
        var (key, least) = all.MinBy(one => one.Value.Worth);
        leastWorth = least.Worth;
        return leastWorth < below && all.Remove(key);
    }
}
