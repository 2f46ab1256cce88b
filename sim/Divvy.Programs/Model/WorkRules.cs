using Divvy.Programs.Application;
using Divvy.Programs.Findings;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>The one life of all stored work: it is done, handed to its failure handler or parked, exactly one of
/// these, unless it was cancelled, dropped or deleted. Messages between two entities keep their order.</summary>
internal sealed class WorkRules(Evidence evidence)
{
    private readonly History history = evidence.History;

    public void Check()
    {
        foreach (var work in evidence.Work.Values)
        {
            CheckOutcomes(work);
            CheckHalfDone(work);
            if (work.Op == Op.Stray)
                CheckStray(work);
            else
                CheckFailure(work);
            foreach (var runs in work.Attempts.Concat(work.Handlers).GroupBy(run => run.Cause))
                CheckAttempts(work, [.. runs]);
        }

        foreach (var lane in evidence.Work.Values.Where(work => work.Op.NamesEntity()).GroupBy(work => (work.Parent?.Entity, work.Entity)))
        {
            var applied = lane.SelectMany(work => work.Attempts.Where(run => run.IsCommitted && !work.MayBeRetry(run))).ToList();
            foreach (var (first, second) in applied.Zip(applied.Skip(1)).Where(pair => pair.First.Id > pair.Second.Id).Take(1))
                evidence.Report(lane.First().Check, "a later message was applied first", second, $"before {first}");
        }
    }

    private static bool IsHandler(ParkedWork parked) =>
        parked.Call.Split('(')[0] is nameof(Interpreter.Failed) or nameof(Interpreter.Succeeded);

    private void CheckOutcomes(Work work)
    {
        var occurrences = work.Attempts.GroupBy(run => run.Cause).ToList();
        var outcomes = work.Attempts.Concat(work.Handlers).Count(run => run.IsCommitted) + work.Parked.Count;
        if (outcomes > Math.Max(1, occurrences.Count))
            Report(work, work.Check, "work has had a second outcome");

        var hasHandler = work.Instruction.Has(Op.OnFailure);
        var removable = work.Handlers.GroupBy(run => run.Cause).Concat(hasHandler ? [] : occurrences).Count(runs => evidence.MayBeRemoved(work, [.. runs]));
        if (outcomes + removable >= CountRequired(work, occurrences))
            return;
        var hasFailed = hasHandler && work.MayHaveFailed(work.Attempts);
        var details = $"{work}, with {work.Attempts.Count} attempts and {work.Handlers.Count} runs of handlers";
        var check = hasFailed ? "failures" : work.Check;
        var finding = new Finding(check, "work has neither ended nor is it parked", work.Parent?.Entity ?? work.Entity, details);
        if (work.Attempts.Count > 0 && history.Happened(work.Attempts[^1].Ended, history.Ended, Op.Drop))
            finding = finding with { Problem = "work that was not to be parked has vanished at a drop", Entity = work.Entity };
        // No stored value shows that a record is still to come.
        evidence.Findings.Add(finding with { IsPending = work.Op == Op.Record });
    }

    /// <summary>Only an operator's drop removes work that has changed another entity, without an outcome (E33).</summary>
    private void CheckHalfDone(Work work)
    {
        var unfinished = work.Attempts.Concat(work.Handlers).GroupBy(run => run.Cause)
            .Where(runs => !runs.Any(run => run.IsCommitted) && evidence.ChangesOf(runs.First()).Any(change => change.Id > runs.First().Id))
            .Select(runs => runs.First())
            .Where(first => first.Role != Role.Effect && !history.WentBack(first.Began, history.Ended))
            .Where(first => !history.Happened(first.Began, history.Ended, Op.Drop) || (!first.IsHandler && work.Instruction.Has(Op.OnFailure)))
            .ToList();
        var attempts = unfinished.FindAll(run => !run.IsHandler);
        var outcomes = work.Handlers.DistinctBy(run => run.Cause).Count() + work.Parked.Count(parked => !IsHandler(parked));
        if (attempts.Count <= outcomes && unfinished.Count - attempts.Count <= work.Parked.Count(IsHandler))
            return;
        var involved = evidence.Turns[unfinished[0].Entity].Where(turn => turn.Id >= unfinished[0].Id);
        var what = unfinished.TrueForAll(first => work.MayHaveFailed(evidence.Causes[first.Cause])) ? "parked work" : "pending work";
        evidence.Report("interruptions", $"{what} that was half done has vanished", unfinished[^1], $"of {work}", involved);
    }

    /// <summary>How many outcomes must be visible.</summary>
    private int CountRequired(Work work, List<IGrouping<string, Run>> occurrences)
    {
        if (work.Op.IsRecurring())
            return occurrences.Count(runs => !runs.Any(history.MayBeLost) && !runs.All(work.FollowsRejectedWrite)) - Allowances.OccurrencesWithoutOutcome;
        if (work.Op == Op.Stray)
            return history.Happened(work.Parent!.Began, history.Ended, Op.Drop) ? 0 : 1;
        if (!work.Op.IsEffect())
            return work.IsRemoved || work.Op == Op.Distant || work.CancelledBy is not null ? 0 : 1;
        var succeedsQuietly = !work.Instruction.Has(Op.OnResult) && work.Attempts.Exists(run => run.HasReturned);
        var isCancelledQuietly = !work.Instruction.Has(Op.OnFailure) && work.CancelledBy is not null;
        return succeedsQuietly || isCancelledQuietly ? 0 : 1;
    }

    /// <summary>A message that no node can run is parked. Its handler runs when an operator drops it, and only then.</summary>
    private void CheckStray(Work work)
    {
        if (work.Instruction.Has(Op.OnFailure) && work.Handlers.Count == 0 && work.Parked.Count == 0)
            Report(work, "operators", "the handler of dropped work has not run");
        if (work.Handlers.Find(run => !run.Start.IsCancelled || !history.Happened(work.Parent!.Began, run.Began, Op.Drop)) is { } handler)
            evidence.Report("failures", "a handler is told of a failure that has not happened", handler);
    }

    private void CheckFailure(Work work)
    {
        var isParked = work.Parked.Exists(parked => !IsHandler(parked));
        if (isParked && work.Instruction.Has(Op.OnFailure))
            Report(work, "failures", "work that has a failure handler is parked");
        var mayBeParked = work.MayHaveFailed(work.Attempts) || work.MayBeSetAside(work.Attempts);
        if ((isParked && !mayBeParked) || (work.Parked.Exists(IsHandler) && !work.MayHaveFailed(work.Handlers)))
            Report(work, "failures", "work is parked before its last attempt");
        foreach (var handler in work.Handlers.Where(run => run is { Role: Role.Failure, IsCommitted: true }))
        {
            var told = handler.Start;
            var isTrue = told switch
            {
                { IsCancelled: true } when work.Op.IsTimer() => told.MayHaveRun && work.MayBeSetAside(work.Attempts),
                { IsCancelled: true } => work.CancelledBy is not null,
                { IsDeclined: true } => work.Attempts.Exists(Work.IsDeclined),
                _ => work.MayHaveFailed(work.Attempts) && told.Attempts == work.MaxAttemptsOf(work.Attempts[0]),
            };
            if (!isTrue)
                evidence.Report("failures", "a handler is told of a failure that has not happened", handler, $"after {told.Attempts} attempts");
            if (!told.MayHaveRun && FindChange(work, told) is { } change)
                evidence.Report("failures", "MayHaveRun is wrongly false", handler, $"after {change}");
        }
    }

    /// <summary>A run that a failure handler may have to undo.</summary>
    private Run? FindChange(Work work, RunStart told)
    {
        if (work.Op.IsEffect())
            return work.Attempts.Find(run => !told.IsDeclined || !(Work.IsDeclined(run) || history.MayBeLost(run)));
        var calls = work.Attempts.SelectMany(run => run.Observations).Where(seen => seen.Op.IsCall());
        return work.HasUnknownOccurrence() ? null : calls.Select(seen => evidence.Find(seen.Result)).FirstOrDefault(callee => callee?.IsCommitted == true);
    }

    /// <summary>Work fails as often as its policy says, and once more for each retry of an operator.</summary>
    private void CheckAttempts(Work work, List<Run> runs)
    {
        var retries = history.Operations.Where(one => one.Op == Op.Retry && one.Ended >= runs[0].Began).ToList();
        var allowed = Work.IsDeclined(runs[0]) ? 1 : work.MaxAttemptsOf(runs[0]);
        var repeatedFailures = runs.Zip(runs.Skip(1))
            .Where(pair => pair.First.Error.Contains($"thrown by #{pair.First.Id}", StringComparison.Ordinal))
            .Where(pair => !history.MayNotCount(pair.First, pair.Second));
        if (repeatedFailures.Skip(allowed + retries.Count - 1).Any(pair => !evidence.MayLackRoomForHandler(work, pair.First)))
            evidence.Report("failures", "work has had too many attempts", runs[^1], $"is one of {runs.Count}");

        var isParked = !work.MayEscapeRetry() && work.Parked.Exists(parked => IsHandler(parked) == runs[0].IsHandler);
        if (isParked && retries.Exists(retry => retry.Began > runs[^1].Ended + Allowances.Slack && history.IsTimely(runs[^1].Began, retry.Ended)))
            evidence.Report("operators", "a retry has left out parked work", runs[^1]);
    }

    private void Report(Work work, string check, string problem) =>
        evidence.Findings.Add(new(check, problem, work.Entity, $"{work} {string.Join(' ', work.Parked.Select(parked => parked.Error))}"));
}
