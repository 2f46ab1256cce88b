using Divvy.Coordination.Mirror;
using Divvy.Core.Identity;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;

namespace Divvy.Coordination.Monitoring;

/// <summary>Adds up the reports of a namespace's instances at one moment. It reads neither the store nor the
/// instances.</summary>
internal sealed class MonitoringReader(StoreReportRegistry registry, NamespaceSnapshot space, DateTimeOffset now)
{
    private static readonly string[] StateOrder =
        [WorkGroup.Parked, WorkGroup.Retrying, WorkGroup.Overdue, WorkGroup.Waiting];

    private static readonly long LatestMs = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private readonly List<(string Instance, StoreReport Report)> reports = registry.Of(space, now.ToUnixTimeSeconds());

    /// <summary>The instances whose build does not fit the stored data, each with the sentence about its first change.
    /// </summary>
    public IEnumerable<(string Instance, string Change)> ReadRejected() =>
        from one in space.Instances.Values
        where one.Record.ShapeRejection is not null
        select (one.Ref.Instance.Value, one.Record.ShapeRejection!.Split(". ")[0]);

    public EntitiesView ReadEntities()
    {
        var all = reports.Select(one => one.Report.Entities).OfType<EntitiesReport>().ToList();
        var pauses = space.Config!.PausesAt(now);
        var paused = pauses.Exists(hold => hold.Writes) ? "writes" : "timers";
        return new EntitiesView(
            [.. all.SelectMany(one => one.Classes).Distinct().Order(StringComparer.Ordinal)],
            WhyIncomplete(all),
            pauses.Count > 0 ? paused : null,
            [.. WorkOf(all.SelectMany(report => report.Work))],
            [.. MethodsOf(all)],
            [.. ProjectionsOf(all)],
            [.. ReadExceptions().Select(one => new FailureView(one.Class, one.Method, one.Type, one.Count, one.Last))])
        {
            Partitions = [.. PartitionsOf(all)],
            KeySpaceSeconds = all.Min(one => one.HasKeySpaceSeconds ? one.KeySpaceSeconds : (long?)null),
        };
    }

    /// <summary>The latest first.</summary>
    public IReadOnlyList<ExceptionView> ReadExceptions() =>
    [
        .. from one in registry.ExceptionsOf(space.Name)
           group one by (one.Report.Class, one.Report.Method, one.Report.Type) into same
           let newest = same.MaxBy(one => one.Report.LastMs)
           let example = newest.Report
           orderby example.LastMs descending
           select new ExceptionView(
               example.Class, example.Method, example.Type, same.Sum(one => one.Report.Count),
               TimeOf(example.LastMs) ?? now, newest.Instance, example.Key, example.Message, example.StackTrace,
               example.TraceId),
    ];

    public StorageView ReadStorage()
    {
        var database = reports.Select(one => one.Report.Database).OfType<DatabaseReport>()
            .MaxBy(one => one.Owner.Length);
        return new StorageView(
            StorageOf("", reports.ConvertAll(one => one.Report)),
            [.. reports.Select(one => StorageOf(one.Instance, [one.Report]))],
            database is null ? null : ViewOf(database));
    }

    public List<(string Instance, string Setting)> ReadEmptySettings() =>
        [.. from one in reports from setting in one.Report.EmptySettings select (one.Instance, setting)];

    /// <summary>Null stands for an instance whose version does not list them.</summary>
    public List<(string Instance, List<string>? Omissions)> ReadOmissions() =>
        [.. reports.Select(one => (one.Instance, one.Report.ListsOmissions ? one.Report.Omissions.ToList() : null))];

    private static DateTimeOffset? TimeOf(long unixMs) =>
        unixMs > 0 && unixMs <= LatestMs ? DateTimeOffset.FromUnixTimeMilliseconds(unixMs) : null;

    private static DatabaseView ViewOf(DatabaseReport report) => new(
        report.Owner, report.Connections, report.MaxConnections, report.Bytes, report.LiveRows, report.DeadRows,
        report.Replicas, report.IsSynchronous);

    public static IEnumerable<WorkView> WorkOf(IEnumerable<WorkCount> counts) =>
        from one in counts
        group one by (one.State, one.Kind, one.Class, one.Method, one.Cause) into same
        let key = same.Key
        let count = same.Sum(one => one.Count)
        orderby Array.IndexOf(StateOrder, key.State), count descending
        select new WorkView(
            key.State, key.Kind, key.Class, key.Method, key.Cause, count, same.Min(one => TimeOf(one.OldestMs)),
            same.Max(one => TimeOf(one.NewestMs)));

    private static IEnumerable<MethodView> MethodsOf(List<EntitiesReport> all) =>
        from one in all.SelectMany(report => report.Methods)
        group one by (one.Class, one.Method) into same
        let calls = RecentCalls.Sum(same.Select(one => one.Calls))
        orderby calls.Errors descending, same.Key.Class, same.Key.Method
        select new MethodView(
            same.Key.Class, same.Key.Method, calls.Count, calls.Errors, calls.MillisecondsAt(0.5),
            calls.MillisecondsAt(0.99), same.Sum(one => (long)one.Running));

    private static IEnumerable<ProjectionView> ProjectionsOf(List<EntitiesReport> all) =>
        from one in all.SelectMany(report => report.Projections)
        group one by one.Name into same
        orderby same.Key
        select new ProjectionView(
            same.Key, same.First().Class, same.Sum(one => one.Backlog), same.Min(one => TimeOf(one.OldestMs)),
            same.FirstOrDefault(one => one.Rejection is not "")?.Rejection,
            same.FirstOrDefault(one => one.Failure is not "")?.Failure);

    /// <summary>During a move two instances report a partition, and the one that is further is right.</summary>
    private static IEnumerable<PartitionView> PartitionsOf(List<EntitiesReport> all) =>
        from report in all.SelectMany(one => one.Partitions)
        group report by (report.Source, report.Partition) into same
        let one = same.MaxBy(report => report.Offset)
        orderby one.Problem is "", one.Source, one.Partition.Length, one.Partition
        select new PartitionView(
            one.Source, one.Partition, one.Offset, one.Backlog, one.Problem is "" ? null : one.Problem,
            TimeOf(one.SinceMs));

    private string? WhyIncomplete(List<EntitiesReport> all)
    {
        if (all.Count == 0)
            return "no running instance reports entities";
        var counted = all.Sum(one => (long)one.CountedShards);
        var bounds = all.Aggregate(0UL, (sum, one) => sum ^ one.CountedBounds);
        var shards = space.Shards.Count;
        if (counted == shards && bounds == 0)
            return null;
        if (all.Find(one => one.Problem is not "") is { } failing)
            return failing.Problem.TrimEnd('.');
        return counted < shards
            ? $"only {counted} of {shards} shards are counted: the others are moving, or their owner does not report"
            : "shards are moving";
    }

    private InstanceStorageView StorageOf(string instance, List<StoreReport> some)
    {
        var commits = RecentCalls.Sum(some.Select(one => one.Commits));
        var hits = some.Sum(one => (double)one.CacheHits);
        var uses = hits + some.Sum(one => (double)one.CacheMisses);
        return new InstanceStorageView(
            instance,
            commits.Count,
            commits.Errors,
            commits.MillisecondsAt(0.5),
            commits.MillisecondsAt(0.99),
            commits.Count > 0 ? some.Sum(one => (double)one.Changes) / commits.Count : null,
            uses > 0 ? hits / uses : null,
            some.Select(one => one.FullestShardPercent).DefaultIfEmpty().Max(),
            space.Instances.GetValueOrDefault(new InstanceId(instance))?.Record.Database?.Problem);
    }
}
