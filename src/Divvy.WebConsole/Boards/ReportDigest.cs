using Divvy.Coordination.Mirror;
using Divvy.Rpc.Sharding;

namespace Divvy.WebConsole.Boards;

/// <summary>What the instances and gateways of a namespace say of themselves. Immutable.</summary>
internal sealed class ReportDigest
{
    public ReportDigest(ReportSet reports, NamespaceSnapshot space, ReportDigest? before, DateTimeOffset now)
    {
        Instances = space.Instances.Values.Join(
            reports.Instances,
            one => one.Ref.Session.Value,
            report => report.Session,
            (one, report) => (one.Ref.Instance.Value, report)).ToDictionary();
        Gateways = [.. reports.Gateways.OrderBy(report => report.Gateway, StringComparer.Ordinal)];
        HotKeys =
        [
            .. Gateways.SelectMany(report => report.HotKeys).GroupBy(key => key.Key).Select(Sum)
                .OrderByDescending(key => key.PerSecond),
        ];
        var workers = Instances.Where(one => one.Value.Leases.Count > 0).ToList();
        Lag = (before?.Lag ?? Trend.Empty).Add(now, workers
            .Select(one => (one.Key, Ms: (double)one.Value.Leases.Max(lease => lease.LagMs)))
            .Where(one => one.Ms >= 0));
        Records = (before?.Records ?? Trend.Empty)
            .Add(now, workers.Select(one => (one.Key, one.Value.Leases.Sum(lease => lease.PerSecond))));
    }

    public IReadOnlyDictionary<string, InstanceReport> Instances { get; }

    public IReadOnlyList<GatewayReport> Gateways { get; }

    /// <summary>Each summed over the gateways that find it hot, the most wanted first.</summary>
    public IReadOnlyList<HotKeyReport> HotKeys { get; }

    public Trend Lag { get; }

    public Trend Records { get; }

    private static HotKeyReport Sum(IEnumerable<HotKeyReport> same) => new(same.MaxBy(key => key.PerSecond)!)
    {
        PerSecond = same.Sum(key => key.PerSecond),
        PredictedLoad = same.Sum(key => key.PredictedLoad),
        MeasuredLoad = same.Sum(key => key.MeasuredLoad),
    };
}
