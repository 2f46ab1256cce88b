using System.Collections.Concurrent;

namespace Divvy.Store.Metrics;

/// <summary>Series that differ in one label. Like etcd's, the family is absent until it has a series.</summary>
internal abstract class LabeledMetric<TSeries>(string name, string help, MetricKind kind) : Metric(name, help)
{
    protected ConcurrentDictionary<ulong, TSeries> Series { get; } = [];

    /// <summary>Forgets all series but these: those whose subjects are gone.</summary>
    public void KeepOnly(IReadOnlySet<ulong> keys)
    {
        foreach (var key in Series.Keys)
        {
            if (!keys.Contains(key))
                Series.TryRemove(key, out _);
        }
    }

    public override void Write(ExpositionWriter writer)
    {
        var ordered = Series.OrderBy(one => one.Key).ToList();
        if (ordered.Count == 0)
            return;
        writer.Family(Name, kind, Help);
        foreach (var (key, series) in ordered)
            Write(writer, key, series);
    }

    protected abstract void Write(ExpositionWriter writer, ulong key, TSeries series);
}
