using System.Globalization;
using Divvy.Coordination.Layout;

namespace Divvy.Coordination.Doctor;

/// <summary>Reads a member's report from etcd's <c>/metrics</c>, the only place where etcd 3.4 and 3.5 show their quota
/// and their disk. The syncs are those since the member started. Pure.</summary>
internal static class EtcdMetrics
{
    private const string Syncs = "etcd_disk_wal_fsync_duration_seconds";

    /// <summary>Null: a metric is missing.</summary>
    public static MemberReport? Parse(string page)
    {
        var lines = page.Split('\n', StringSplitOptions.TrimEntries);
        return Label("etcd_server_id{server_id=") is { } id
            && Label("etcd_server_version{server_version=") is { } version
            && Number("etcd_mvcc_db_total_size_in_bytes") is { } bytes
            && Number("etcd_server_quota_backend_bytes") is { } quota
            && Number($"{Syncs}_count") is { } all
            && SyncsWithin(SyncCounts.SlowMs) is { } fast
            && SyncsWithin(SyncCounts.StalledMs) is { } unstalled
                ? new(id, bytes, quota, new(all, all - fast, all - unstalled)) { EtcdVersion = version }
                : null;

        string? After(string start) =>
            Array.Find(lines, line => line.StartsWith(start, StringComparison.Ordinal))?[start.Length..];

        string? Label(string start) => After(start + '"')?.Split('"')[0];

        long? Number(string series) =>
            double.TryParse(After(series + ' '), CultureInfo.InvariantCulture, out var value) && double.IsFinite(value)
                ? (long)value
                : null;

        long? SyncsWithin(int milliseconds) => Number(
            string.Create(CultureInfo.InvariantCulture, $"{Syncs}_bucket{{le=\"{milliseconds / 1000.0}\"}}"));
    }
}
