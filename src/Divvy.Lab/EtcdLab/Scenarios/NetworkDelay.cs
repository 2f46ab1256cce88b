using System.Diagnostics;
using Divvy.Lab.EtcdLab.Stages;
using Divvy.Lab.Experiments;

namespace Divvy.Lab.EtcdLab.Scenarios;

/// <summary>A round trip of a second between any two members.</summary>
internal sealed class NetworkDelay()
    : EtcdScenario("network-delay", "puts and linearizable ranges take a round trip between members", "peers", "puts")
{
    private static readonly TimeSpan roundTrip = TimeSpan.FromSeconds(1);

    /// <summary>etcd reports a moving average of its round trips, and only every 30 s.</summary>
    private static readonly TimeSpan patience = TimeSpan.FromSeconds(70);
    private static readonly double noticedMs = roundTrip.TotalMilliseconds / 4;

    public override bool NeedsBridges => true;

    public override async Task RunAsync(EtcdStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        var (puts, few) = (LoadPlan.Puts(stage.Scale.Clients), stage.Scale.FewClients);
        stage.Step($"{stage.Scale.Clients} clients put");
        var undisturbed = await stage.RunAsync(puts);
        report.Add(Undelayed("fastest put before", undisturbed, roundTrip));

        stage.Step($"the bridges add 500 ms each way, and {few} clients read in each way");
        await stage.Faults.DelayPeersAsync(roundTrip / 2);
        var before = await stage.Members.MetricsAsync();
        var reported = ReportedAsync(stage, before, cancellationToken);
        var loads = await stage.RunTogetherAsync(
            puts with { Until = reported }, LoadPlan.Ranges(few), LoadPlan.Ranges(few, isSerializable: true));
        report.Add(Delayed("fastest put", loads[0], roundTrip));
        // The mean, because etcd 3.4.23 now and then answers one in less than a round trip.
        report.Add(Bar.AtLeast("mean linearizable range", loads[1].Average * 1000, roundTrip.TotalMilliseconds, "ms"));
        stage.Note($"the fastest linearizable range took {loads[1].Fastest * 1000:0} ms");
        report.Add(Undelayed("fastest serializable range", loads[2], roundTrip, undisturbed));
        report.Add(Bar.AtLeast("round trip as the members report it", await reported, noticedMs, "ms"));
        stage.Note($"{LeaderChanges(before, await stage.Members.MetricsAsync())} changes of leader");

        stage.Step("the delay is removed");
        await stage.Faults.HealAsync();
        var afterwards = await stage.RunAsync(puts with { Clients = few });
        report.Add(Undelayed("fastest put afterwards", afterwards, roundTrip, undisturbed));
    }

    /// <summary>Waits phase by phase until the members have noticed.</summary>
    private static async Task<double> ReportedAsync(
        EtcdStage stage, MetricPage[] before, CancellationToken cancellationToken)
    {
        var mean = 0.0;
        for (var clock = Stopwatch.StartNew(); mean < noticedMs && clock.Elapsed < patience;)
        {
            await Task.Delay(stage.Scale.Duration, cancellationToken);
            var after = await stage.Members.MetricsAsync();
            mean = MeanMs(before, after, "etcd_network_peer_round_trip_time_seconds");
            before = after;
        }
        return mean;
    }
}
