using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>What code that runs again must see again: the results and failures that it has acted on, and the same
/// identifiers. A run that has ended sends nothing more. <see cref="ReplayRules"/> has what it must not see again.</summary>
internal sealed class RerunRules(Evidence evidence)
{
    private const string NotReplayed = "a result that a call depends on is not replayed";

    private readonly History history = evidence.History;

    public void Check()
    {
        foreach (var run in history.Runs.Where(run => run.Role == Role.Call && run.Job.LateBy is not null && !history.MayPrecedeEndOfCaller(run)))
            evidence.Report("reruns", "a run has made a call after its end", run);
        foreach (var same in evidence.Reruns.Where(same => same.Count > 1))
        {
            var inOrder = WithoutHeldRacers(same);
            foreach (var (earlier, later) in inOrder.Zip(inOrder.Skip(1)).Where(pair => MustRepeat(same, pair.First, pair.Second)))
                Compare(earlier, later, same);
            foreach (var later in inOrder.Skip(1).Where(run => MustRepeat(same, same[0], run)))
                CompareWithCallees(later, same);
            same.ForEach(run => CheckFailuresActedOn(run, same));
        }

        CheckIdentifiers();
    }

    private bool MustRepeat(List<Run> same, Run earlier, Run later) =>
        !history.WentBack(earlier.Began, later.Ended) && !history.MayTakeAnotherPath(same.TakeWhile(run => run.Id <= later.Id))
        && !history.MayBeNewInOtherForm(later);

    /// <summary>The run after one that is left out must be back on the path.</summary>
    private List<Run> WithoutHeldRacers(List<Run> same)
    {
        List<Run> kept = [same[0]];
        foreach (var (earlier, later) in same.Zip(same.Skip(1)))
        {
            if (kept[^1] != earlier || !evidence.MayHoldBackARacer(earlier, later))
                kept.Add(later);
        }

        return kept;
    }

    private void CheckIdentifiers()
    {
        var identifiers = evidence.Observations
            .Where(one => one.Seen.Op == Op.NewId && (one.Run.IsCommitted || one.Run is { Role: Role.Request, HasReturned: true }))
            .GroupBy(one => one.Seen.Result.Split(' ')[0], one => one.Run);
        // The runs of one request share their identifiers.
        foreach (var uses in identifiers.Where(uses => uses.Distinct().Count() < uses.Count() || uses.DistinctBy(run => run.Cause).Count() > 1))
        {
            var when = history.Happened(uses.First().Began, uses.Last().Began, Op.Later) ? "after the retention of" : "as";
            evidence.Report("identifiers", "NewId has repeated", uses.Last(), $"has got the same {when} {uses.First()}");
        }
    }

    /// <summary>An interrupted run reports nothing, so its calls are known from their callees.</summary>
    private void CompareWithCallees(Run later, List<Run> same)
    {
        var stopped = later.Observations.Where(seen => seen.Result.Contains("has made another call instead")).ToList();
        if (stopped.Count == 0 || evidence.Causes[later.Cause].Count() > same.Count)
            return;
        var callees = later.OwnInstructions.SelectMany(one => evidence.Causes[one.Path])
            .Where(run => run.Role == Role.Call && run.Id > same[0].Id && run.Id < later.Id).ToList();
        var changed = callees.Find(callee => callee.IsCommitted && stopped.Exists(call => call.Path == callee.Cause && call.Input != callee.Job.Input));
        if (changed is not null)
            evidence.Report("reruns", NotReplayed, later, $"has other arguments for {changed}", same);
        else if (callees.TrueForAll(callee => IsAmong(callee, later.Observations)) && callees.Exists(callee => callee.IsCommitted && IsAmong(callee, stopped)))
            evidence.Report("reruns", "a run that repeats all its calls is stopped", later, "", same);

        static bool IsAmong(Run callee, IEnumerable<Observation> calls) =>
            calls.Any(call => call.Path == callee.Job.Path && call.Input == callee.Job.Input);
    }

    /// <summary>After a refund, the call that has failed must not succeed in a later run.</summary>
    private void CheckFailuresActedOn(Run run, List<Run> same)
    {
        foreach (var seen in run.Observations.Where(seen => seen.Op.IsCall() && ReplayRules.ThrowerOf(seen.Result) is not ""))
        {
            var callee = evidence.Causes[seen.Path].FirstOrDefault(callee => callee.IsCommitted && callee.Began > run.Ended);
            if (callee is null || !evidence.HasReactedTo(run, seen) || history.WentBack(run.Began, callee.Ended))
                continue;
            // The refund was first made after a timeout, and the run that has sent the call has timed out too.
            var isOfTimeouts = same.TakeWhile(one => one != run).Any(Allowances.MayHaveTimedOutByItself)
                && same.FindLast(one => one.Id < callee.Id) is { End: not null } sender && Allowances.MayHaveTimedOutByItself(sender);
            if (!isOfTimeouts)
                evidence.Report("reruns", "a call has taken effect after its failure was acted on", callee, $"after {run}", same);
        }
    }

    private void Compare(Run earlier, Run later, List<Run> same)
    {
        foreach (var seen in later.Observations)
        {
            if (earlier.Observations.FirstOrDefault(one => one.Path == seen.Path) is not { Failure: null } first)
                continue;
            if (evidence.MayReplayLostCall(first))
                return;
            if (seen.Op == Op.NewId && seen.Result != first.Result && !evidence.MayReorderIdentifiers(earlier, first)
                && !evidence.MayGetAnotherNumber(earlier, first))
                evidence.Report("identifiers", "NewId differs in a later run", later, $"after #{earlier.Id}", same);
            if (seen.Op == Op.Within && seen.Result != first.Result && evidence.HasActedOn(earlier, first) && earlier.Ended <= later.Began)
            {
                if (!history.MayDelayReplay(later))
                    evidence.Report("reruns", "a timeout has expired only in a later run", later, $"in {seen.Path}", same);
                return;
            }

            if (seen.Op.IsCall() && seen.Input != first.Input && earlier.Ended <= later.Began)
            {
                var difference = first.Input.Split(' ').Zip(seen.Input.Split(' ')).FirstOrDefault(pair => pair.First != pair.Second);
                evidence.Report("reruns", NotReplayed, later, $"has got {difference.Second} after {difference.First} before {seen.Path}", same);
                return;
            }

            if (seen.Op.IsCall() && seen.Failure is not null && !evidence.MaySucceedAfter(first, later) && !history.MayLackRecordedReply(earlier, later, seen))
                evidence.Report("reruns", "a call that has succeeded fails in a later run", later, $"in {seen.Path}: {seen.Result}", same);
        }
    }
}
