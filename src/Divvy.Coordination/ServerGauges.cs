using System.Diagnostics.Metrics;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Mirror;
using Divvy.Coordination.Monitoring;
using Divvy.Coordination.Safety;
using Divvy.Coordination.Telemetry;
using Divvy.Core.Assignment;
using Divvy.Ownership.Layout;

namespace Divvy.Coordination;

/// <summary>The gauges of a server: read off its state when metrics are collected.</summary>
internal static class ServerGauges
{
    public static void AddTo(CoordinationMetrics metrics, AdminServices server)
    {
        var mirror = server.Mirror;
        metrics.Gauge("divvy.sessions", "Live instances, by namespace.", () =>
            PerNamespace(mirror, space => space.Instances.Count));
        metrics.Gauge("divvy.streams.sessions", "Session streams this server carries.", () =>
            [CoordinationMetrics.Measure(server.Sessions.Count)]);
        metrics.Gauge("divvy.streams.routers", "Routing streams this server carries.", () =>
            [CoordinationMetrics.Measure(server.Routers.Count)]);
        metrics.Gauge("divvy.store.revision", "Revision of the store up to which this server has read.", () =>
            [CoordinationMetrics.Measure(mirror.Current.Revision.Value)]);
        metrics.Gauge("divvy.shards.unowned", "Shards without a live owner, by namespace.", () =>
            PerNamespace(mirror, space => space.CountUnowned()));
        metrics.Gauge("divvy.instances.suspended", "Instances that get no shards because they fail.", () =>
            PerNamespace(mirror, space => server.Health.Suspended(space)));
        metrics.Gauge("divvy.instances.needed", "Instances that carry the load after a failure, by namespace.", () =>
            InstancesNeeded(mirror.Current, server.Options));
        metrics.Gauge("divvy.shards", "Shards, by namespace and phase.", () => ShardsByPhase(mirror));
        metrics.Gauge("divvy.controller.leads", "1: this server leads the namespace.", () =>
        {
            var led = server.Controllers.Led.ToHashSet(StringComparer.Ordinal);
            return PerNamespace(mirror, space => led.Contains(space.Name) ? 1 : 0);
        });
        metrics.Gauge("divvy.quarantined", "Keys whose work has ended several processes, by kind and method.", () =>
            Quarantined(mirror.Current, server.Time.GetUtcNow().ToUnixTimeMilliseconds()));
        new LoadGauges(metrics.Meter, mirror).AddAll();
        new MonitoringGauges(metrics.Meter, mirror, server.History.Stores, server.Time).AddAll();
        metrics.Gauge("divvy.store.used_bytes", "Size of this member's store, as its limit for values counts it.", () =>
            OfOwnMember(server, member => member.Bytes));
        metrics.Gauge("divvy.store.value_limit_bytes", "Size above which this server rejects values.", () =>
            OfOwnMember(server, member => member.ValueLimitBytes));
        metrics.Gauge("divvy.etcd.uncompacted_bytes", "Growth of an external etcd since its last compaction.", () =>
            server.Compaction.Latest is { } etcd ? [CoordinationMetrics.Measure(etcd.UncompactedBytes)] : []);
        metrics.Gauge("divvy.etcd.quota_bytes", "Size above which an external etcd rejects writes.", () =>
            server.Compaction.Latest is { } etcd ? [CoordinationMetrics.Measure(etcd.QuotaBytes)] : []);
    }

    /// <summary>A store that only serves etcd's clients has no values.</summary>
    private static IEnumerable<Measurement<long>> OfOwnMember(AdminServices server, Func<MemberReport, long?> read) =>
        server.Mirror.Current.Names.Any() && server.Options.ReadOwnMember?.Invoke() is { } member
        && read(member) is { } value
            ? [CoordinationMetrics.Measure(value)]
            : [];

    private static IEnumerable<Measurement<long>> PerNamespace(StoreMirror mirror, Func<NamespaceSnapshot, long> value)
    {
        var snapshot = mirror.Current;
        return snapshot.Names.Select(name => CoordinationMetrics.Measure(
            value(snapshot.Get(name)), CoordinationMetrics.Tag("namespace", name)));
    }

    private static IEnumerable<Measurement<long>> InstancesNeeded(
        StoreSnapshot snapshot, CoordinationOptions options) =>
        from name in snapshot.Names
        let needed = InstanceDemand.Needed(snapshot.Get(name), options)
        where needed is not null
        select CoordinationMetrics.Measure(needed.Value, CoordinationMetrics.Tag("namespace", name));

    /// <summary>It has no keys, because everybody can read the metrics.</summary>
    private static IEnumerable<Measurement<long>> Quarantined(StoreSnapshot snapshot, long nowMs) =>
        from name in snapshot.Names
        let space = CoordinationMetrics.Tag("namespace", name)
        let suspects = snapshot.Cluster.CrashesOf(name).Record.QuarantinedAt(nowMs)
        from keys in suspects.GroupBy(suspect => (suspect.Work.KindText, suspect.Work.Method)).DefaultIfEmpty()
        select keys is null ? CoordinationMetrics.Measure(0, space) : CoordinationMetrics.Measure(
            keys.Count(),
            space,
            CoordinationMetrics.Tag("kind", keys.Key.KindText),
            CoordinationMetrics.Tag("method", keys.Key.Method));

    private static IEnumerable<Measurement<long>> ShardsByPhase(StoreMirror mirror)
    {
        var snapshot = mirror.Current;
        return from name in snapshot.Names
               let space = snapshot.Get(name)
               from phase in Enum.GetValues<ShardPhase>()
               select CoordinationMetrics.Measure(
                   space.Counts.InPhase(phase, space.Shards.Count),
                   CoordinationMetrics.Tag("namespace", name),
                   CoordinationMetrics.Tag("phase", phase.ToString().ToLowerInvariant()));
    }
}
