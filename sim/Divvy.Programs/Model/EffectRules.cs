using System.Text.RegularExpressions;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>What a provider may see, by docs/guides/effects.md: each charge has one cause, each cause one identifier,
/// a cancelled effect no further attempt, and ordered effects their order.</summary>
internal sealed partial class EffectRules(Evidence evidence)
{
    /// <summary>Seven eighths of the retention of idempotency keys.</summary>
    private static readonly TimeSpan keyPeriod = TimeSpan.FromMinutes(52.5);

    /// <summary>A key's first run begins within this time after the key has got its identifiers.</summary>
    private static readonly TimeSpan keyDelay = TimeSpan.FromSeconds(30);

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
                if (!MayHaveEnded(first, second.Attempts[0]))
                    evidence.Report("effects", "an ordered effect has not waited", second.Attempts[0], $"for {first}");
            }
        }
    }

    /// <summary>The due time in the path of an occurrence. It differs if the timer was set again after going back.</summary>
    [GeneratedRegex(@"(?<=@)\d{13}-")]
    private static partial Regex DueTime();

    /// <summary>Whether an effect had succeeded or failed before a run, or was cancelled by a turn that was then lost.</summary>
    private bool MayHaveEnded(Work effect, Run next)
    {
        var attempts = effect.Attempts.FindAll(run => run.Id < next.Id);
        if (attempts.Exists(run => run.HasReturned && run.Ended <= next.Began) || effect.MayHaveFailed(attempts))
            return true;
        var between = history.Runs.Where(run => run.Entity == effect.Entity && run.Id > effect.Parent!.Id && run.Id < next.Id);
        return between.Any(run => run.HasReturned && history.MayBeLost(run) && Cancels(run));

        bool Cancels(Run run) => run.Block.Exists(one => one.Instruction.Op == Op.Cancel && one.Instruction.Name == effect.Instruction.Name);
    }

    /// <summary>Only a loss lets one occurrence have two due times, and at most one of those turns is stored.</summary>
    private bool HaveSeveralCauses(IEnumerable<Run> charges)
    {
        var stored = charges.Where(run => evidence.Find(run.Job.Parent) is { IsCommitted: true });
        return stored.DistinctBy(run => run.Cause).Count() > 1 || charges.DistinctBy(run => DueTime().Replace(run.Cause, "")).Count() > 1;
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
        var stored = canceller.Ended + FairnessRules.Slack;
        var isLate = (Run run) => run.Began > stored && !history.IsFaulty(canceller.Began, stored);
        if (effect.Attempts.Find(run => canceller == effect.Parent || isLate(run)) is { } late)
        {
            var what = effect.MayBeRetry(late) ? "an operator's retry" : "an attempt";
            evidence.Report("effects", $"{what} has run a cancelled effect", late, $"after {canceller}");
        }
    }

    /// <summary>A key whose record is lost counts as new if it comes with other arguments, or in another period of time.</summary>
    private bool MayBeNewUseOfKey(Run charge)
    {
        var keyed = history.Runs.Where(run => charge.Cause.StartsWith($"{run.Cause}.", StringComparison.Ordinal))
            .Where(run => run.Role == Role.Request || run.Cause.Split('.')[^1].Contains(Instruction.WordOf(Op.Keyed), StringComparison.Ordinal));
        var slack = keyDelay + history.ClockError;
        return keyed.GroupBy(run => run.Cause).Any(uses => uses.DistinctBy(run => run.Job.Input).Count() > 1
            || PeriodOf(uses.First().Start.Now - slack) != PeriodOf(uses.Last().Start.Now + history.ClockError));

        static long PeriodOf(DateTimeOffset time) => (long)((time - DateTimeOffset.UnixEpoch) / keyPeriod);
    }

    /// <summary>Turns that run again after their commits were lost must start their effects under the same identifiers.</summary>
    private void CheckRepeats(List<Run> charges)
    {
        var first = charges[0];
        if (charges.Find(run => run.Start.EffectId != first.Start.EffectId) is not { } other || evidence.Find(first.Job.Parent) is not { } parent)
            return;
        if (history.MayBeLost(parent) && MayBeNewUseOfKey(first))
            return;
        var when = history.MayBeLost(parent) ? " after going back" : "";
        evidence.Report("effects", $"a cause is charged under two identifiers{when}", other, $"after #{first.Id}");
    }
}
