using System.Runtime.CompilerServices;

namespace Divvy.Store.Metrics;

/// <summary>Counters that differ in one label.</summary>
internal sealed class LabeledCounters(
    string name, string help, Func<ulong, string> labels, MetricKind kind = MetricKind.Counter)
    : LabeledMetric<StrongBox<long>>(name, help, kind)
{
    public IEnumerable<ulong> AboveZero =>
        Series.Where(cell => Volatile.Read(ref cell.Value.Value) > 0).Select(cell => cell.Key);

    public void Set(ulong key, long now) => Volatile.Write(ref Series.GetOrAdd(key, static _ => new()).Value, now);

    protected override void Write(ExpositionWriter writer, ulong key, StrongBox<long> series) =>
        writer.Sample(Name, labels(key), Volatile.Read(ref series.Value));
}
