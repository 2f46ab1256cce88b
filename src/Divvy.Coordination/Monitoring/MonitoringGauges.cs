using System.Diagnostics.Metrics;
using Divvy.Coordination.Mirror;
using Divvy.Rpc.Sharding;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Divvy.Coordination.Monitoring;

/// <summary>The gauges of entities and their store, from the instances' reports. Every server has those of the whole
/// cluster. Thread-safe.</summary>
/// <param name="meter">The server's meter.</param>
/// <param name="mirror">The namespaces.</param>
/// <param name="registry">The reports.</param>
/// <param name="time">The clock.</param>
internal sealed class MonitoringGauges(Meter meter, StoreMirror mirror, StoreReportRegistry registry, TimeProvider time)
{
    public void AddAll()
    {
        AddWork();
        AddStorage();
        Add("divvy.entity.run_rate", "Turns or attempts of effects per second.", reader =>
            reader.ReadEntities().Methods.Select(one => OfMethod(one, one.Runs)));
        Add("divvy.entity.error_rate", "Failed turns or attempts of effects per second.", reader =>
            reader.ReadEntities().Methods.Select(one => OfMethod(one, one.Errors)));
        Add("divvy.entity.projection.backlog", "Entities whose last change a projection lacks.", reader =>
            reader.ReadEntities().Projections.Select(one => new Point(one.Backlog, ("projection", one.Name))));
        Add("divvy.entity.projection.age_seconds", "Age of the oldest change that a projection lacks.", reader =>
            reader.ReadEntities().Projections.Select(one => new Point(
                SecondsOf(new(one.Backlog, one.Oldest)), ("projection", one.Name))));
        AddBySource("backlog", "Offsets of a source that are not read yet.", one => one.Backlog);
        AddBySource("stopped", "Partitions of a source that are not being read.", one => one.Problem is null ? 0 : 1);
        Add("divvy.entity.counts_incomplete", "1: the counts of work do not cover every shard once.", reader =>
            reader.ReadEntities() is { Classes.Count: > 0 } view ? [new(view.WhyIncomplete is null ? 0 : 1)] : []);
        Add("divvy.entity.key_space_seconds", "How long the space for idempotency keys lasts.", reader =>
            reader.ReadEntities() is { Classes.Count: > 0 } view
                ? [new(view.KeySpaceSeconds ?? double.PositiveInfinity)]
                : []);
        Add("divvy.shapes.rejected", "1 for each instance whose build does not fit the stored data.", reader =>
            reader.ReadRejected().Select(one => new Point(1, ("instance_id", one.Instance), ("change", one.Change)))
                .DefaultIfEmpty(new(0)));
        Add("divvy.namespace.paused", "1: an operator has paused the namespace.", reader =>
            [new(reader.ReadEntities().Paused is null ? 0 : 1)]);
    }

    private static Point OfMethod(MethodView method, long count) =>
        new((double)count / RecentCalls.Seconds, ("class", method.Class), ("method", method.Method));

    private double SecondsOf(WorkTotal total) => Math.Floor(total.AgeAt(time.GetUtcNow()).TotalSeconds);

    private void AddWork()
    {
        AddByClass("parked_work", "Parked messages, timers and effects.", view => view.Parked().Count);
        AddByClass("messages.undelivered", "Messages in outboxes.", view => view.UndeliveredMessages().Count);
        AddByClass("messages.age_seconds", "Age of the oldest message.", view => SecondsOf(view.UndeliveredMessages()));
        AddByClass("timers.overdue", "Timers that are over 10 s late.", view => view.OverdueTimers().Count);
        AddByClass("timers.age_seconds", "How late the oldest timer is.", view => SecondsOf(view.OverdueTimers()));
        AddByClass("effects.running", "Attempts of effects in flight.", view => view.Methods.Sum(one => one.Running));
        AddByClass("effects.retrying", "Effects that have failed before.", view => view.RetryingEffects().Count);
        AddByClass("effects.age_seconds", "Age of the oldest such effect.", view => SecondsOf(view.RetryingEffects()));
    }

    private void AddStorage()
    {
        const double Seconds = RecentCalls.Seconds;
        AddOfStorage("values.commit_rate", "Attempts to commit per second.", view => view.Total.Commits / Seconds);
        AddOfStorage("values.commit_error_rate", "Failed attempts per second.", view => view.Total.Errors / Seconds);
        AddOfStorage("values.commit_p99_seconds", "99th percentile of commits.", view => view.Total.P99Ms / 1_000);
        AddOfStorage("values.batch_size", "Mean number of values in a commit.", view => view.Total.BatchSize);
        AddOfStorage("values.cache_hit_ratio", "Share of keys found in memory.", view => view.Total.CacheHitRatio);
        AddOfStorage("values.shard_fill_ratio", "How full the fullest shard is.", view =>
            view.Total.FullestShardPercent / 100.0);
        AddOfStorage("database.failing_instances", "Instances that cannot use their database.", view =>
            view.Instances.Count(one => one.Problem is not null));
        AddOfStorage("database.connections", "Connections to PostgreSQL.", view => view.Database?.Connections);
        AddOfStorage("database.max_connections", "Their limit.", view => view.Database?.MaxConnections);
        AddOfStorage("database.live_rows", "Estimated rows of values.", view => view.Database?.LiveRows);
        AddOfStorage("database.dead_rows", "Estimated rows that await a vacuum.", view => view.Database?.DeadRows);
    }

    private void AddByClass(string name, string description, Func<EntitiesView, double> read) =>
        Add($"divvy.entity.{name}", description, reader =>
            reader.ReadEntities().ByClass().Select(one => new Point(read(one.View), ("class", one.Class))));

    private void AddBySource(string name, string description, Func<PartitionView, double> read) =>
        Add($"divvy.entity.source.{name}", description, reader => reader.ReadEntities().Partitions
            .GroupBy(one => one.Source).Select(same => new Point(same.Sum(read), ("source", same.Key))));

    private void AddOfStorage(string name, string description, Func<StorageView, double?> read) =>
        Add($"divvy.{name}", description, reader =>
            reader.ReadStorage() is { Instances.Count: > 0 } view && read(view) is { } value ? [new(value)] : []);

    private void Add(string name, string description, Func<MonitoringReader, IEnumerable<Point>> read) =>
        meter.CreateObservableGauge(name, () => Measure(read), unit: null, description);

    private List<Measurement<double>> Measure(Func<MonitoringReader, IEnumerable<Point>> read)
    {
        var snapshot = mirror.Current;
        var now = time.GetUtcNow();
        return
        [
            .. from name in snapshot.Names
               from point in read(new MonitoringReader(registry, snapshot.Get(name), now))
               let labels = point.Labels.Prepend((Name: "namespace", Value: name))
               select new Measurement<double>(point.Value, labels.Select(label => new Tag(label.Name, label.Value))),
        ];
    }

    private sealed record Point(double Value, params (string Name, string Value)[] Labels);
}
