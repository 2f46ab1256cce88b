using Divvy.Lab.EtcdLab.Stages;
using Divvy.Lab.Experiments;

namespace Divvy.Lab.EtcdLab.Scenarios;

/// <summary>Large values until the quota is reached, and the way back.</summary>
internal sealed class SizeLimit()
    : EtcdScenario("size-limit", "a full store rejects puts and serves ranges until it is cleared", "puts")
{
    private const int ValueSize = 10_000;
    private const int Portions = 4;
    private const string Full = "database space exceeded";

    public override bool FillsTheStore => true;

    public override async Task RunAsync(EtcdStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        var quota = (await stage.Members.MetricsAsync()).Min(page => page["etcd_server_quota_backend_bytes"]);
        var fitting = (long)Math.Ceiling(quota / ValueSize);
        var portion = LoadPlan.Puts(stage.Scale.FewClients, ValueSize) with { Rate = stage.Scale.Spread(fitting) };
        stage.Step($"values of 10 kB are put until the quota of {quota / Megabyte:0} MB rejects them");
        var refused = 0L;
        // Twice the quota at most: etcd counts what it has committed to its file, so it takes more than fits.
        for (var round = 0; refused == 0 && round < 2 * Portions; round++)
            refused = Refused(await stage.RunAsync(portion with { Total = (fitting / Portions) + 1 }), Full);
        report.Add(Bar.AtLeast($"puts rejected with '{Full}'", refused, 1));
        report.Add(Bar.AtLeast("largest database, of the quota", await PercentAsync(), 90, "%"));
        report.Add(Bar.AtLeast("alarms about space", (await stage.Members.SpaceAlarmsAsync()).Count, 1));

        stage.Step("small puts and ranges at the full store");
        var small = LoadPlan.Puts(stage.Members.All.Count) with { Total = 100, Rate = stage.Scale.Spread(200) };
        var full = await stage.RunTogetherAsync(small, LoadPlan.Ranges(small.Clients) with { Total = small.Total });
        report.Add(Bar.None("small puts accepted", full[0].Count));
        report.Add(AllServed("ranges", full[1]));

        stage.Step("delete, compact, defragment, disarm; small puts again");
        await stage.Members.ClearAsync();
        report.Add(Bar.AtMost("largest database afterwards, of the quota", await PercentAsync(), 50, "%"));
        report.Add(AllServed("puts afterwards", await stage.RunAsync(small)));

        async Task<double> PercentAsync()
        {
            await stage.Members.SettleAsync();
            return 100 * (await stage.Members.StatusAsync()).Max(status => status.DbSize) / quota;
        }
    }
}
