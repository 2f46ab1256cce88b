using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Stages;
using Divvy.Lab.Load.Profiles;

namespace Divvy.Lab.HotPartition.Scenarios;

/// <summary>Part 3 of the runbook: which shard a key belongs to, and that its answers come from there.</summary>
internal sealed class KeyMapping() : Scenario<HotStage>("mapping", "each key is served by its shard")
{
    private static readonly string[] keys =
        ["user-0", "user-1", "user-2", "user-3", "user-100", LoadProfile.Celebrity, "test-key"];

    public override async Task RunAsync(HotStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        await stage.Client.SetCacheAsync(false, cancellationToken);
        var wrong = 0;
        foreach (var key in keys)
        {
            var mapping = await stage.Client.GetAsync($"/admin/shard-mapping/{key}", cancellationToken);
            var answer = await stage.Client.GetAsync($"/data/{key}", cancellationToken);
            var mapped = mapping.GetProperty("shard_id").GetInt32();
            wrong += mapped == answer.GetProperty("shard_id").GetInt32() ? 0 : 1;
            report.Fact($"{key} -> shard {mapped}");
        }
        report.Add(Bar.None("keys served by the wrong shard", wrong));
    }
}
