using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>What a provider may see, by docs/guides/effects.md: each charge has one cause, each cause one identifier,
/// a cancelled effect no further attempt, and ordered effects their order.</summary>
internal sealed class EffectRules(Evidence evidence)
{
    private readonly History history = evidence.History;

    public void Check()
    {
        var effects = evidence.Work.Values.Where(work => work.Op.IsEffect()).ToList();
        effects.ForEach(Check);
        var charges = history.Runs.FindAll(run => run.Role == Role.Effect);
        foreach (var same in charges.GroupBy(run => run.Start.EffectId).Where(HaveSeveralCauses))
            evidence.Report("effects", "two causes share an identifier", same.Last(), $"and {same.First()}");
        foreach (var same in charges.GroupBy(run => run.Cause))
            CheckRepeats([.. same]);
        foreach (var lane in effects.Where(work => work is { Op: Op.Ordered, CancelledBy: null }).GroupBy(work => work.Entity))
        {
            foreach (var (first, second) in lane.Zip(lane.Skip(1)).Where(pair => pair.Second.Attempts.Count > 0))
            {
                if (!HasEnded(first, second.Attempts[0]) && !first.MayHaveLostItsCancellation(second.Attempts[0]))
                    evidence.Report("effects", "an ordered effect has not waited", second.Attempts[0], $"for {first}");
            }
        }
    }

    /// <summary>Whether an effect had succeeded or failed before a run.</summary>
    private static bool HasEnded(Work effect, Run next)
    {
        var attempts = effect.Attempts.FindAll(run => run.Id < next.Id);
        return attempts.Exists(run => run.HasReturned && run.Ended <= next.Began) || effect.MayHaveFailed(attempts);
    }

    /// <summary>Only a loss lets one occurrence have two due times, and at most one of those turns is stored.</summary>
    private bool HaveSeveralCauses(IEnumerable<Run> charges)
    {
        var stored = charges.Where(run => evidence.Find(run.Job.Parent) is { IsCommitted: true });
        return stored.DistinctBy(run => run.Cause).Count() > 1 || charges.DistinctBy(Allowances.CauseWithoutDueTime).Count() > 1;
    }

    private void Check(Work effect)
    {
        var id = effect.Parent!.ResultOf(effect.Path);
        foreach (var run in effect.Attempts.Concat(effect.Handlers).Where(run => $"{run.Start.EffectId}" != id).Take(1))
            evidence.Report("effects", "a run has another identifier than its effect", run);
        if (effect.Handlers.Find(run => run.Role == Role.Result) is { } handler && !effect.Attempts.Exists(run => run.HasReturned))
            evidence.Report("effects", "an effect that has never succeeded has a result", handler);
        if (effect.CancelledBy is not { } canceller)
            return;
        if (effect.Attempts.Find(run => canceller == effect.Parent || !history.MayPrecedeCancellation(run, canceller)) is { } late)
        {
            var what = effect.MayBeRetry(late) ? "an operator's retry" : "an attempt";
            evidence.Report("effects", $"{what} has run a cancelled effect", late, $"after {canceller}");
        }
    }

    /// <summary>Turns that run again after their commits were lost must start their effects under the same identifiers.</summary>
    private void CheckRepeats(List<Run> charges)
    {
        var first = charges[0];
        if (charges.Find(run => run.Start.EffectId != first.Start.EffectId) is not { } other || evidence.Find(first.Job.Parent) is not { } parent)
            return;
        if (history.MayBeLost(parent) && (history.MayBeNewUseOfKey(first) || history.HasSwitchedForms(other)))
            return;
        var when = history.MayBeLost(parent) ? " after going back" : "";
        evidence.Report("effects", $"a cause is charged under two identifiers{when}", other, $"after #{first.Id}");
    }
}
