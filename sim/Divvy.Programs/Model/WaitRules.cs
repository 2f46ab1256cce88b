using Divvy.Programs.Application;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>How a wait for an outcome may end, by docs/guides/outcomes.md. <see cref="CallRules"/> checks the outcome as a read.</summary>
internal sealed class WaitRules(Evidence evidence)
{
    private readonly History history = evidence.History;

    public void Check()
    {
        foreach (var run in history.Runs.Where(run => run is { Role: Role.Client, Observations: [{ View: not null }, _] }))
        {
            if (run.Block[0].Instruction is { Op: Op.Await } wait)
                Check(run, wait, run.Observations[0].View!.Head, run.Observations[1]);
        }
    }

    /// <summary>The first turn with an outcome that has stayed until the end of the wait.</summary>
    private static Run? FindLasting(Run waiter, long head, List<EntityModel.Snapshot> snapshots)
    {
        var during = snapshots.FindAll(one => one.Run.Began <= waiter.Ended);
        return during.Skip(during.FindLastIndex(one => one.Head <= head) + 1).FirstOrDefault()?.Run;
    }

    private void Check(Run run, Instruction wait, long head, Observation end)
    {
        var snapshots = evidence.Entities.GetValueOrDefault(wait.Name)?.Snapshots ?? [];
        var hasTimedOut = end.Result == ClientInstructions.TimedOut;
        if (end.View?.Head <= head)
            evidence.Report("waits", "a wait has ended without its outcome", run, $"has got #{end.View.Head} after #{head}");
        else if (hasTimedOut && run.Ended - run.Began < wait.Duration && !history.IsFaulty(run.Began, run.Ended))
            evidence.Report("waits", "a wait has ended before its timeout", run);
        else if (end.Result == "Deleted" && !MayHaveVanished(run, wait.Name, snapshots))
            evidence.Report("waits", "a wait is told of a deletion that has not happened", run);
        else if (end.View is null && !hasTimedOut && end.Result is not ("Deleted" or "Overloaded") && IsUndisturbed(run, wait.Name))
            evidence.Report("waits", $"a wait has failed with {end.Result} without a fault", run);
        else if (FindLasting(run, head, snapshots) is { } outcome && IsUndisturbed(run, wait.Name) && !Allowances.MayHaveExpired(wait.Name))
            CheckDelay(run, outcome);
    }

    private void CheckDelay(Run waiter, Run outcome)
    {
        var from = outcome.Ended > waiter.Began ? outcome.Ended : waiter.Began;
        // A read waits for the turns before it, and the poll then rests for up to a second.
        var turns = evidence.Turns[outcome.Entity].Where(turn => turn.Ended > from && turn.Began < waiter.Ended);
        var busyUntil = turns.Select(turn => turn.Ended).Append(from).Max();
        if (waiter.Ended > busyUntil + Allowances.Slack)
            evidence.Report("waits", "a wait has not noticed its outcome", waiter, $"has ended {waiter.Ended - from} after {outcome}");
    }

    private bool MayHaveVanished(Run waiter, string entity, List<EntityModel.Snapshot> snapshots) =>
        Allowances.MayHaveExpired(entity)
        || evidence.MayHaveGoneBack(entity, waiter.Ended)
        || snapshots.Exists(one => one.Run.Began <= waiter.Ended && (one.Run.Has(Op.Delete) || one.Run.Has(Op.Clear)));

    private bool IsUndisturbed(Run waiter, string entity) =>
        history.IsTimely(waiter.Began, waiter.Ended) && !evidence.MayHaveGoneBack(entity, waiter.Ended);
}
