using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.Reports;

/// <summary>The last word of each instance and gateway that talks to this server. It is for people: nothing is decided
/// by it. Thread-safe; the messages are never changed once they are here.</summary>
internal sealed class ReportRegistry(TimeProvider time)
{
    /// <summary>Gateways cut longer keys.</summary>
    public const int MaxKeyLength = 1_024;

    public const int MaxReportBytes = 128 << 10;

    /// <summary>Of one namespace.</summary>
    public const int MaxGateways = 100;

    /// <summary>A gateway reports every two seconds.</summary>
    public static readonly TimeSpan GatewayLife = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly Dictionary<object, (string Space, InstanceReport Report)> instances = [];
    private readonly Dictionary<(string Space, string Name), (GatewayReport Report, long At)> gateways = [];

    /// <summary>Keeps a report until the stream that brought it is forgotten.</summary>
    public void Note(object stream, string space, InstanceReport report)
    {
        if (report.CalculateSize() > MaxReportBytes)
            return;
        lock (gate)
            instances[stream] = (space, report);
    }

    public void Forget(object stream)
    {
        lock (gate)
            instances.Remove(stream);
    }

    public void Note(GatewayReport report)
    {
        if (report.CalculateSize() > MaxReportBytes)
            return;
        lock (gate)
        {
            ForgetSilent();
            var key = (report.Namespace, report.Gateway);
            if (gateways.ContainsKey(key) || gateways.Keys.Count(one => one.Space == report.Namespace) < MaxGateways)
                gateways[key] = (report, time.GetTimestamp());
        }
    }

    public ReportSet Of(string space)
    {
        lock (gate)
        {
            ForgetSilent();
            return new ReportSet
            {
                Instances = { instances.Values.Where(one => one.Space == space).Select(one => one.Report) },
                Gateways = { gateways.Where(one => one.Key.Space == space).Select(one => one.Value.Report) },
            };
        }
    }

    private void ForgetSilent()
    {
        foreach (var (key, (_, at)) in gateways)
        {
            if (time.GetElapsedTime(at) > GatewayLife)
                gateways.Remove(key);
        }
    }
}
