using Divvy.Commands.Streams;
using Divvy.Lab.Experiments;
using Divvy.Lab.Rebalancing.Stages;
using Divvy.Streams.Kinesis;

namespace Divvy.Lab.Rebalancing.Scenarios;

/// <summary>The guide's children that do not wait for their parent. The parent's only batch takes longer than the
/// scenario may last, so children that waited would never start.</summary>
internal sealed class ChildrenAtOnce() : Scenario<KclStage>("children", "children start before their parent ends")
{
    private static readonly string[] arguments = ["--process-parents-first", "false", "--batch-time", "10m"];

    public override async Task RunAsync(KclStage stage, ScenarioReport report, CancellationToken cancellationToken)
    {
        var parent = (await stage.Kinesis.ListShardsAsync(stage.Stream, cancellationToken))[0];
        await stage.Kinesis.PutRecordsAsync(stage.Stream, [new PutEntry("key", "{}"u8.ToArray())], cancellationToken);
        var worker = await stage.StartWorkerAsync(1, arguments, cancellationToken);
        await stage.WaitUntilSettledAsync(1, cancellationToken);
        var began = stage.Mark("the split");
        await SplitUnderLoad.SplitAsync(stage, parent.Id, SplitChoice.Middle(parent.HashKeys), cancellationToken);
        var look = await stage.WaitAsync(
            "both children are read",
            _ => stage.History.All.Count(hold => hold.Shard != parent.Id) >= 2,
            cancellationToken);
        report.Add(Bar.None("parents that had ended when both children were read", look.Leases.Finished));
        report.Add(Bar.AtLeast("shards that the worker reads at once", stage.History.Count(worker.Id), 3));
        report.Fact($"both children were read {(look.AtMs - began) / 1000:0.0} s after the split");
        await stage.KillAsync(worker);
    }
}
