using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Admin;

/// <summary><c>divvy plan</c>: what the controller would do now, without doing it.</summary>
internal static class PlanCommand
{
    public static Command Create(AdminVerb verb) => verb.InNamespace(
        "plan", "Show what the controller would do now, without doing it.", [], async (call, cancel) =>
        {
            var plan = await call.Client.GetAsync<PlanView>(call.Path("plan"), cancel);
            call.Console.Write(call.Format, plan, Print);
        });

    private static void Print(TextWriter writer, PlanView plan)
    {
        writer.WriteLine(
            $"{plan.Shards} shards, {plan.Strategy}: {plan.Assignments} assignments, {plan.Takeovers} takeovers, "
            + $"{plan.Moves} moves now, {plan.DeferredMoves} later, {plan.MovesInFlight} in progress, "
            + $"at least {plan.MinimumMoves} needed");
        writer.WriteLine();
        new TextTable(
                "INSTANCE", "STATUS", "CAPACITY", "BEFORE", "AFTER", "TARGET", "LOAD", "LOAD AFTER", "HEALTH",
                "TROUBLE")
            .AddAll(plan.Instances, instance =>
            [
                instance.Id, instance.Status, instance.Capacity, instance.Before, instance.After, instance.Target,
                instance.LoadBefore, instance.LoadAfter, instance.Health, instance.Trouble,
            ]).WriteTo(writer);
        if (plan.Instances.Count == 0)
            writer.WriteLine("No instance is running, so no shard can be placed.");
        if (plan.Changes.Count > 0)
        {
            writer.WriteLine();
            new TextTable("SHARD", "CHANGE", "FROM", "TO", "REASON")
                .AddAll(plan.Changes, change => [change.Shard, change.Kind, change.From, change.To, change.Reason])
                .WriteTo(writer);
        }
        foreach (var split in plan.Splits)
            writer.WriteLine($"{split.Shard} would be split at {split.At}: {split.Reason}");
        foreach (var shard in plan.Unplaceable)
            writer.WriteLine($"cannot be placed: {shard.Shard}: {shard.Reason}");
        foreach (var violation in plan.Violations)
            writer.WriteLine($"VIOLATION, this plan will not be carried out: {violation}");
    }
}
