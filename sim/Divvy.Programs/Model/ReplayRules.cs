using System.Text.RegularExpressions;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>What code that runs again must not see again: a failure, a read or the reply of a call that has changed nothing,
/// unless it has acted on that.</summary>
internal sealed partial class ReplayRules(Evidence evidence)
{
    private readonly History history = evidence.History;

    /// <summary>The number of the run whose exception a message reports; empty: there is none.</summary>
    public static string ThrowerOf(string message) => Thrower().Match(message).Groups[1].Value;

    public void Check()
    {
        foreach (var same in evidence.Reruns)
        {
            for (var index = 1; index < same.Count; index++)
            {
                if (history.WentBack(same[0].Began, same[index].Ended))
                    break;
                CheckFailure(same[index - 1], same[index], same);
                CheckReads(same[..index], same[index]);
            }
        }
    }

    [GeneratedRegex(@"thrown by #(\d+)")]
    private static partial Regex Thrower();

    private void CheckFailure(Run earlier, Run later, List<Run> same)
    {
        var thrower = ThrowerOf(later.Error);
        // A new owner can begin before the former one's run has ended.
        if (thrower is "" || thrower != ThrowerOf(earlier.Error) || later.Began < earlier.Ended)
            return;
        var failed = same.Where(run => run.Id <= earlier.Id && ThrowerOf(run.Error) == thrower);
        if (failed.Any(Allowances.MayHaveMadeFailureFinal) || history.MayNotHaveStoredItsEnd(earlier)
            || history.WasTakenOverAtItsEnd(earlier, later) || evidence.MayNotHaveStoredLastAttempt(earlier))
            return;
        // A callee that has run again and has thrown the same is checked by itself.
        var callees = later.Observations.SelectMany(seen => evidence.Causes[seen.Path]);
        if (!callees.Any(callee => callee.Id > earlier.Id && $"{callee.Id}" != thrower && ThrowerOf(callee.Error) == thrower && Repeats(callee)))
            evidence.Report("reruns", "the failure that has ended a run is replayed", later, $"has failed again by {evidence.Find(thrower)}", same);

        bool Repeats(Run callee) => evidence.Causes[callee.Cause].Any(other => other.Id < callee.Id && ThrowerOf(other.Error) == thrower);
    }

    private void CheckReads(List<Run> earlier, Run later)
    {
        if (!history.IsCalm(earlier[0].Began, later.Ended))
            return;
        foreach (var seen in later.Observations.Where(seen => seen.View is not null))
        {
            var snapshots = evidence.Entities.GetValueOrDefault(seen.Name)?.Snapshots ?? [];
            var last = snapshots.FindLastIndex(one => one.Run.Ended < later.Began);
            var isCurrent = last < 0 || snapshots.Skip(last).Any(one => one.Head == seen.View!.Head);
            if (isCurrent || (seen.View!.Head == 0 && Allowances.MayHaveExpired(seen.Name)) || earlier.Exists(run => Allowances.MayHaveActedOn(run, seen)))
                continue;
            var what = seen.Op == Op.Peek ? "a call that has changed nothing" : "a read that nothing depends on";
            evidence.Report("reruns", $"{what} is replayed", later, $"has seen #{seen.View.Head} after {snapshots[last].Run}", [.. earlier, later]);
            return;
        }
    }
}
