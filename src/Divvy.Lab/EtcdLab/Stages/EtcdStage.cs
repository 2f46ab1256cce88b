using Divvy.Lab.Benchmarking.Loads;
using Divvy.Lab.Benchmarking.Sessions;
using Divvy.Lab.EtcdLab.Clusters;
using Divvy.Lab.Experiments;

namespace Divvy.Lab.EtcdLab.Stages;

/// <summary>What a scenario works with: loads, faults and the members. It writes what is done into the report.
/// </summary>
internal sealed class EtcdStage(
    LabTarget target,
    BenchSession session,
    LabHttp http,
    LoadScale scale,
    ScenarioReport report,
    CancellationToken stop)
{
    private readonly Lock gate = new();
    private readonly List<(string Name, LatencySummary Summary)> loads = [];
    private readonly List<string> omissions = [];

    public LabTarget Target => target;

    public BenchSession Session => session;

    public LoadScale Scale => scale;

    public MemberCalls Members => new(target, session, http, stop);

    public LabFaults Faults => field ??= new(target, http);

    public DateTimeOffset Began { get; } = DateTimeOffset.UtcNow;

    public IReadOnlyList<(string Name, LatencySummary Summary)> Loads => loads;

    /// <summary>What this cluster did not allow, and why.</summary>
    public IReadOnlyList<string> Omissions => omissions;

    public void Step(string what) => report.Mark(DateTimeOffset.UtcNow - Began, what);

    /// <summary>A fact of the present step. Thread-safe.</summary>
    public void Note(string fact)
    {
        lock (gate)
            report.Fact($"in step {report.Timeline.Count}, {fact}");
    }

    /// <summary>Whether a part that needs failpoints and a second member can be done; notes it if not.</summary>
    public bool CanHoldUpAMember(string part)
    {
        var can = target.Failpoints.Count > 1;
        if (!can)
            omissions.Add($"{part} needs several members with failpoints");
        return can;
    }

    public async Task<LatencySummary> RunAsync(LoadPlan plan) => (await RunTogetherAsync(plan))[0];

    /// <summary>None begins before all are connected, or a small load would be over when a large one starts.</summary>
    public async Task<LatencySummary[]> RunTogetherAsync(params LoadPlan[] plans)
    {
        var connected = new List<BenchSession>();
        try
        {
            foreach (var plan in plans)
                connected.Add(await BenchSession.OpenAsync(SettingsOf(plan), stop));
            return await Task.WhenAll(plans.Zip(connected, MeasureAsync));
        }
        finally
        {
            foreach (var load in connected)
                await load.DisposeAsync();
        }
    }

    private BenchSettings SettingsOf(LoadPlan plan) => session.Settings with
    {
        Endpoints = plan.Member is { } member ? [session.Endpoints[member]] : session.Endpoints,
        Clients = plan.Clients,
        Connections = plan.Connections ?? plan.Clients,
        KeepsSeconds = true,
        // The session's token serves.
        User = null,
    };

    private async Task<LatencySummary> MeasureAsync(LoadPlan plan, BenchSession load)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = load.LoadAsync(
            plan.Name, plan.Operation, plan.Total ?? long.MaxValue, plan.Rate ?? scale.Rate, end.Token);
        await Task.WhenAny(running, plan.Until ?? (plan.Total is null ? Task.Delay(scale.Duration, stop) : running));
        await end.CancelAsync();
        var summary = (await running).Summary;
        stop.ThrowIfCancellationRequested();
        lock (gate)
            loads.Add((plan.Name, summary));
        Note($"{plan.Name}: {summary.Count} at {summary.RequestsPerSecond:0}/s, mean {summary.Average * 1000:0.0} ms,"
            + $" slowest {summary.Slowest * 1000:0} ms"
            + string.Concat(summary.Errors.Select(error => $"; {error.Value} x {error.Key}")));
        return summary;
    }
}
