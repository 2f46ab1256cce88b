using Divvy.Commands.Processes;
using Divvy.Lab.Experiments;
using Divvy.Lab.Failover.Stages;

namespace Divvy.Lab.Failover.Scenarios;

/// <summary>Random disturbances, one a round, under a light load: after each every shard is held again, and never by
/// two. The seed chooses the rounds.</summary>
internal sealed class RandomRounds() : Scenario<LabStage>("random", "random rounds of all of the above")
{
    private const int RequestsPerSecond = 200;

    private static readonly (string Name, Func<LabStage, LabInstance, CancellationToken, Task> Disturb)[] kinds =
    [
        ("drain", DrainAsync),
        ("kill -9", KillAsync),
        ("pause", PauseAsync),
        ("scale up and down", ScaleAsync),
        ("controller loss", LoseControllerAsync),
    ];

    public override async Task RunAsync(LabStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        var dice = new Random(stage.Settings.Seed);
        var load = await LabLoad.StartAsync(stage, RequestsPerSecond, cancellationToken);
        var disturbance = stage.Disturb();
        var counts = new SortedDictionary<string, int>(StringComparer.Ordinal);
        for (var round = 1; round <= stage.Settings.Rounds; round++)
        {
            var (name, disturb) = kinds[dice.Next(kinds.Length)];
            var victim = stage.Instances[dice.Next(stage.Instances.Count)];
            counts[name] = counts.GetValueOrDefault(name) + 1;
            await disturb(stage, victim, cancellationToken);
            await stage.SettleAsync(cancellationToken);
        }
        var seen = await load.StopAsync(cancellationToken);

        report.Add(Bar.None("lost shards", stage.Shards - stage.Board.Counts(stage.InstanceIds).Values.Sum()));
        report.Add(Bar.None("responses from a former owner", seen.StaleAnswers));
        var chosen = string.Join(", ", counts.Select(count => $"{count.Value} x {count.Key}"));
        report.Fact($"{stage.Settings.Rounds} rounds: {chosen}");
        report.RequireNoOverlap(stage, disturbance);
        report.Describe(seen);
        report.DescribeChanges(stage, disturbance, disturbance.Changes(stage.Entries));
    }

    private static async Task DrainAsync(LabStage stage, LabInstance victim, CancellationToken cancellationToken)
    {
        await stage.DrainAsync(victim);
        await stage.StartInstancesAsync(1, http: true, cancellationToken);
    }

    private static async Task KillAsync(LabStage stage, LabInstance victim, CancellationToken cancellationToken)
    {
        await stage.KillAsync(victim);
        await stage.StartInstancesAsync(1, http: true, cancellationToken);
    }

    private static async Task PauseAsync(LabStage stage, LabInstance victim, CancellationToken cancellationToken)
    {
        victim.Process.Signal(UnixSignal.Stop);
        await Task.Delay(2 * LabSettings.SessionTtl, cancellationToken);
        victim.Process.Signal(UnixSignal.Continue);
    }

    private static async Task ScaleAsync(LabStage stage, LabInstance victim, CancellationToken cancellationToken)
    {
        var joined = await stage.StartInstancesAsync(2, http: true, cancellationToken);
        await stage.SettleAsync(cancellationToken);
        await stage.DrainAsync(joined);
    }

    private static async Task LoseControllerAsync(
        LabStage stage, LabInstance victim, CancellationToken cancellationToken)
    {
        var (killed, _) = await LoseController.KillLeaderAsync(stage, cancellationToken);
        stage.Servers.Add(await stage.Processes.RestartAsync(killed, cancellationToken));
    }
}
