using Divvy.Programs.Application;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;
using static Divvy.Programs.Model.Allowances;

namespace Divvy.Programs.Model;

/// <summary>While nothing is wrong, no work waits behind unrelated work, no turn is cut short, and queues keep their
/// limit. These rules need virtual time, in which code takes none.</summary>
internal sealed class FairnessRules(Evidence evidence)
{
    private readonly History history = evidence.History;

    public void Check()
    {
        CheckTurns();
        CheckEffects();
        foreach (var turns in evidence.Turns)
            CheckQueue(turns);
        foreach (var run in history.Runs.Where(run => run is { IsTurn: true, Role: not Role.Call }))
        {
            var isCancelled = run.Error.StartsWith(nameof(TaskCanceledException), StringComparison.Ordinal);
            if (isCancelled && run.Ended - run.Began < TurnTimeout - Slack && history.IsTimely(run.Began, run.Ended))
                evidence.Report("progress", "a turn was cancelled before its time was up", run);
        }
    }

    /// <summary>A message or timer waits only for its entity, and for the earlier messages of its sender.</summary>
    private void CheckTurns()
    {
        foreach (var work in evidence.Work.Values.Where(work => work is { Op: Op.Send or Op.After, Attempts.Count: > 0 }))
        {
            var first = work.Attempts[0];
            var due = work.Parent!.Ended + work.Instruction.Duration + history.ClockError;
            if (first.Began - due <= MaxIdleWait || !history.IsTimely(work.Parent.Began, first.Began))
                continue;
            if (work.Op == Op.Send && first.Began - MayWaitInBundlesUntil(evidence, work, first) <= MaxIdleWait)
                continue;
            var idleSince = evidence.Turns[work.Entity].Where(turn => turn.Id < first.Id).Select(turn => turn.Ended).Append(due).Max();
            if (first.Began - idleSince > MaxIdleWait)
                evidence.Report("fairness", "work has waited while its entity was idle", first, $"for {(first.Began - idleSince).TotalSeconds:F0} s");
        }
    }

    /// <summary>An instance gives the places of a class to effects in the order of their due times.</summary>
    private void CheckEffects()
    {
        List<(Run Run, TimeSpan Due)> attempts = [];
        foreach (var effect in evidence.Work.Values.Where(work => work.Op == Op.Effect))
        {
            foreach (var (index, run) in effect.Attempts.Index().Where(one => !effect.MayBeRetry(one.Item)))
                attempts.Add((run, index == 0 ? effect.Parent!.Ended : effect.Attempts[index - 1].Ended + Provider.MaxDelay));
        }

        foreach (var (run, due) in attempts.Where(one => one.Run.Began > one.Due + Slack && history.IsTimely(one.Due, one.Run.Began)))
        {
            var overtakers = attempts.Count(other => other.Run.Start.Node == run.Start.Node && other.Due > due + Slack && other.Run.Began < run.Began);
            if (overtakers > MaxOvertakers)
            {
                var what = run.Start.Attempts > 1 ? "a retry" : "a first attempt";
                evidence.Report("fairness", $"later effects have overtaken {what}", run, $"has waited for {overtakers}");
            }
        }
    }

    /// <summary>Counts the clients' calls that were waiting whenever a turn began.</summary>
    private void CheckQueue(IEnumerable<Run> turns)
    {
        var travel = TimeSpan.FromMilliseconds(500);
        var calls = turns.Where(turn => turn is { Role: Role.Call, IsCommitted: true })
            .Select(turn => (Turn: turn, Client: evidence.Causes[turn.Cause[..turn.Cause.LastIndexOf('.')]].ToList()))
            .Where(call => call.Client is [{ Role: Role.Client }])
            .ToList();
        foreach (var (turn, client) in calls)
        {
            var waiting = calls.Count(other => other.Client[0].Began + travel < turn.Began && other.Turn.Began > turn.Ended);
            if (waiting > history.Settings.Queue && history.IsTimely(client[0].Began, turn.Ended))
            {
                evidence.Report("bounded", "more calls have waited than the queue holds", turn, $"had {waiting} behind it");
                return;
            }
        }
    }
}
