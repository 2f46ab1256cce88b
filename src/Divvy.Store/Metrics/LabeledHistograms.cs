namespace Divvy.Store.Metrics;

/// <summary>Distributions that differ in one label.</summary>
internal sealed class LabeledHistograms(string name, string help, Func<ulong, string> labels, double[] bounds)
    : LabeledMetric<Buckets>(name, help, MetricKind.Histogram)
{
    public void Observe(ulong key, double value)
    {
        // The factory would capture the bounds, and allocate, at every observation.
        if (!Series.TryGetValue(key, out var buckets))
            buckets = Series.GetOrAdd(key, new Buckets(bounds));
        buckets.Observe(value);
    }

    protected override void Write(ExpositionWriter writer, ulong key, Buckets series) =>
        writer.Histogram(Name, labels(key), series.Bounds, series.Counts(), series.Sum);
}
