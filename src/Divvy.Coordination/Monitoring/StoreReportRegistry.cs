using Divvy.Coordination.Mirror;
using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.Monitoring;

/// <summary>The latest report of each instance about its store and its entities, and the exceptions of the last day.
/// Nothing is decided by them. Thread-safe; a report is never changed once it is here.</summary>
internal sealed class StoreReportRegistry
{
    /// <summary>An idle instance reports every 10 seconds.</summary>
    private const int LifeSeconds = 25;

    private const int MaxReportBytes = 1 << 20;

    /// <summary>Of one namespace, counted for each process that has thrown them.</summary>
    private const int MaxExceptions = 500;

    private readonly Lock gate = new();
    private readonly Dictionary<(string Space, string Instance), (StoreReport Report, long Second)> latest = [];
    private readonly Dictionary<string, Dictionary<ExceptionKey, Thrown>> exceptions = [];

    /// <summary>Keeps the store's part of a report, unless a later one is known.</summary>
    /// <param name="report">The report.</param>
    /// <param name="second">When it was sent, as Unix time by a server's clock.</param>
    public void Add(TrafficReport report, long second)
    {
        if (report.Store is not { } store || report.Instance is "" || store.CalculateSize() > MaxReportBytes)
            return;
        lock (gate)
        {
            var key = (report.Namespace, report.Instance);
            if (latest.GetValueOrDefault(key).Second > second)
                return;
            latest[key] = (store, second);
            foreach (var thrown in store.Entities?.Exceptions ?? [])
                AddException(report, new(thrown, report.Instance, second));
        }
    }

    /// <summary>The current reports of the live instances, by name.</summary>
    public List<(string Instance, StoreReport Report)> Of(NamespaceSnapshot space, long now)
    {
        lock (gate)
        {
            return
            [
                .. from instance in space.Instances.Keys
                   let known = latest.GetValueOrDefault((space.Name, instance.Value))
                   where known.Report is not null && now - known.Second <= LifeSeconds
                   select (instance.Value, known.Report),
            ];
        }
    }

    /// <summary>The exceptions of a namespace, with the instance that has thrown each.</summary>
    public List<(string Instance, ExceptionReport Report)> ExceptionsOf(string space)
    {
        lock (gate)
            return [.. exceptions.GetValueOrDefault(space)?.Values.Select(one => (one.Instance, one.Report)) ?? []];
    }

    /// <summary>Drops what was last reported before a Unix time.</summary>
    public void RemoveBefore(long second)
    {
        lock (gate)
        {
            foreach (var (key, _) in latest.Where(one => one.Value.Second < second).ToList())
                latest.Remove(key);
            foreach (var (space, some) in exceptions)
            {
                foreach (var (key, _) in some.Where(one => one.Value.Second < second).ToList())
                    some.Remove(key);
                if (some.Count == 0)
                    exceptions.Remove(space);
            }
        }
    }

    private void AddException(TrafficReport report, Thrown thrown)
    {
        if (!exceptions.TryGetValue(report.Namespace, out var some))
        {
            some = [];
            exceptions[report.Namespace] = some;
        }

        var key = new ExceptionKey(report.Reporter, thrown.Report.Class, thrown.Report.Method, thrown.Report.Type);
        // An instance repeats its old exceptions, which must not keep them from ageing.
        if (some.GetValueOrDefault(key)?.Report.Equals(thrown.Report) != true)
            some[key] = thrown;
        if (some.Count > MaxExceptions)
            some.Remove(some.MinBy(one => one.Value.Second).Key);
    }

    private readonly record struct ExceptionKey(ulong Reporter, string Class, string Method, string Type);

    private sealed record Thrown(ExceptionReport Report, string Instance, long Second);
}
