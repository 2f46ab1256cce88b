using System.Text.RegularExpressions;
using Divvy.Programs.Application;
using Divvy.Programs.Findings;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>The allowances for stored work, effects, events and projections.</summary>
internal static partial class Allowances
{
    // Stored work.

    /// <summary>E7: cancelling a timer overrides a firing that is queued, so the last occurrence of a recurring one can have no outcome.</summary>
    public const int OccurrencesWithoutOutcome = 1;

    /// <summary>Recorder: a failure handler is not told which occurrence of a recurring timer has failed.</summary>
    public static bool HasUnknownOccurrence(this Work work) => work.Op.IsRecurring();

    /// <summary>E7: after a clock has moved, the due times of a timer's occurrences need not be one interval apart.</summary>
    public static bool MayShiftOccurrences(this History history) => history.ClockError != TimeSpan.Zero;

    /// <summary>E22: cancelling removes parked work, and each occurrence of a recurring timer is parked by itself.</summary>
    public static bool MayEscapeRetry(this Work work) => work.Op.IsRecurring() || work.CancelledBy is not null;

    /// <summary>Recorder: a run that was not committed can have used up an attempt, even if it was interrupted.</summary>
    public static bool MayHaveFailed(this Work work, IEnumerable<Run> runs)
    {
        var failed = runs.Where(run => !run.IsCommitted).ToList();
        return failed.Count > 0 && (failed.Count >= work.MaxAttemptsOf(failed[0]) || failed.Exists(Work.IsDeclined));
    }

    /// <summary>E22: an operator's retry runs parked work again, outside of its order.</summary>
    public static bool MayBeRetry(this Work work, Run run)
    {
        var earlier = work.Attempts.Concat(work.Handlers).Where(other => other.Cause == run.Cause && other.Id < run.Id).ToList();
        return (work.MayHaveFailed(earlier) || work.MayBeSetAside(earlier)) && work.History.Happened(earlier[0].Began, run.Began, Op.Retry);
    }

    /// <summary>E33: an occurrence that has begun a call is handled or parked when its timer is removed, before its last attempt.
    /// One that is parked already stays there when its timer is cancelled.</summary>
    public static bool MayBeSetAside(this Work work, IEnumerable<Run> runs) =>
        (work.IsRemoved || work.CancelledBy is not null)
        && runs.Any(run => run is { Role: Role.Timer, IsCommitted: false } && run.Uses(Op.Call, Op.Keyed, Op.Peek));

    /// <summary>E34: an occurrence that was due still runs after its timer was replaced. The commit decides that, which in real
    /// time comes a little after the end of the block. It also waits for the calls that the block has not awaited.</summary>
    public static bool WasDueWhenReplaced(this Work timer, Run run)
    {
        var margin = timer.History.ClockError + (timer.History.HasVirtualTime ? TimeSpan.Zero : commitDelay);
        if (timer.ReplacedBy is not { } setter || run.Id <= setter.Id)
            return false;
        var callees = timer.History.Runs.Where(callee => callee.Role == Role.Call && callee.Id > setter.Id && callee.Id < run.Id)
            .Where(callee => setter.OwnInstructions.Exists(one => one.Path == callee.Cause) && callee.Ended > setter.Ended);
        var waited = callees.Select(callee => callee.Ended - setter.Ended + commitDelay).DefaultIfEmpty().Max();
        if (!(run.Start.DueAt <= setter.EndedByClock + waited + margin))
            return false;
        // One that was parked by then is an operator's retry.
        var earlier = timer.Attempts.FindAll(other => other.Cause == run.Cause && other.Id < setter.Id);
        return !timer.MayHaveFailed(earlier) || !timer.History.Happened(earlier[0].Began, run.Began, Op.Retry);
    }

    /// <summary>E4 and E34: an occurrence is parked only once its last failure is stored. If a full store or a fault has
    /// prevented that, what looks like an operator's retry can be one more attempt of a timer that was replaced meanwhile.</summary>
    public static bool MayNotHaveBeenParked(this Work timer, Run run)
    {
        var failed = timer.Attempts.FindLast(other => other.Cause == run.Cause && other.Id < run.Id);
        return failed is not null && timer.ReplacedBy?.Id < run.Id && !timer.History.IsCalm(failed.Began, failed.Ended + Slack);
    }

    /// <summary>E34: a timer that its own method sets again with the same schedule keeps its due time.</summary>
    public static bool MayKeepDueTime(this Evidence evidence, Work timer) =>
        timer.Parent!.Role == Role.Timer && evidence.Work.GetValueOrDefault(timer.Parent.Job.Work)?.Instruction is { } former
        && former.Op.IsRecurring() && (former.Op, former.Name, former.Number) == (timer.Op, timer.Instruction.Name, timer.Instruction.Number);

    /// <summary>E34: the interval of a timer that is not due begins again when it is set again.</summary>
    public static bool MayRestartAt(this Work timer, DateTimeOffset time) =>
        timer.RenewedBy.Exists(run => run.Start.Now - Slack <= time && time <= run.EndedByClock + Slack);

    /// <summary>docs/guides/timers.md, When a timer fires: a timer with Skip does not fire more than a minute late. A pause that
    /// outlasts the run adds to that delay.</summary>
    public static bool MayBeSkipped(this Work timer, DateTimeOffset due, Run run)
    {
        var pauses = timer.History.Operations.Where(one => one.Op == Op.Pause && one.Began <= run.Ended + Slack && one.Ended > run.Ended);
        var earliest = run.EndedByClock + pauses.Select(one => one.Ended - run.Ended).DefaultIfEmpty().Max();
        return timer.Op == Op.Cron && earliest + timer.History.ClockError + Slack + timer.Instruction.Duration - due > TimeSpan.FromMinutes(1);
    }

    /// <summary>docs/guides/timers.md, When a timer fires: a pause of more than a minute makes a timer with Skip miss its
    /// occurrence, so that is no longer due, and does not hold up an expiry.</summary>
    public static bool MayBeSkippedInAPause(this Work timer, Run observer)
    {
        var last = timer.Attempts.Concat(timer.RenewedBy).MaxBy(run => run.Id) ?? timer.Parent!;
        var latestDue = last.Ended + timer.Instruction.Duration + TimeSpan.FromSeconds(1);
        var pauses = timer.History.Operations.Where(one => one.Op == Op.Pause && one.Ended <= observer.Ended && MayNotHaveRunBy(one.Began));
        return timer.Op == Op.Cron && pauses.Any(one => one.Ended - last.Ended > TimeSpan.FromMinutes(1));

        bool MayNotHaveRunBy(TimeSpan time) => time <= latestDue + Slack || timer.History.IsFaulty(latestDue, time);
    }

    /// <summary>E32: the run of a former owner can begin first, and yet make its call after a later run has ended.</summary>
    public static bool MaySucceedAfter(this Evidence evidence, Observation call, Run later) => evidence.Find(call.Result)?.Began > later.Ended;

    /// <summary>E22: the runs of one cause can have been parked, and then dropped, cancelled or deleted with their entity.</summary>
    public static bool MayBeRemoved(this Evidence evidence, Work work, List<Run> runs)
    {
        var history = evidence.History;
        if (runs.Exists(run => run.IsCommitted) || !work.MayHaveFailed(runs))
            return false;
        var failed = runs.FindLast(run => !work.MayBeRetry(run) && !history.MayBeLost(run)) ?? runs[0];
        if (history.Happened(failed.Began, history.Ended, Op.Drop) || (failed.Role == Role.Timer && work.CancelledBy is not null))
            return true;
        return failed.IsHandler || failed.Role == Role.Effect
            ? evidence.Entities[failed.Entity].DeletionOf(work.Parent!)?.Ended >= failed.Began
            : evidence.Turns[failed.Entity].Any(turn => turn.IsCommitted && turn.Ended >= failed.Began && turn.Has(Op.Delete));
    }

    /// <summary>E3 and E4: an occurrence can run while the write of the one before is in flight. If a full store rejects that
    /// write, the later occurrence was never stored, and the timer can be replaced or skip it.</summary>
    public static bool FollowsRejectedWrite(this Work work, Run run) =>
        !run.IsCommitted
        && work.Attempts.FindLast(other => other.Id < run.Id) is { HasReturned: true, IsCommitted: false } before
        && before.Cause != run.Cause
        && work.History.Happened(before.Began, run.Ended, Op.FullStore);

    /// <summary>E3 and E4: a timer can fire on a write of its own entity that is in flight, and then fails with it.</summary>
    public static bool MayRunOnUnstoredTurn(Run run) => run is { IsCommitted: false, Role: Role.Timer };

    /// <summary>E4: a failed attempt counts once it is stored, which a fault or a move before the next one can prevent.
    /// EffectOptions.Timeout and EntityOptions.TurnTimeout: what an attempt throws after its timeout is ignored.</summary>
    public static bool MayNotCount(this History history, Run failed, Run next) =>
        failed.Ended - failed.Began >= (failed.Role == Role.Effect ? Provider.Timeout : TurnTimeout) || !history.IsCalm(failed.Began, next.Began);

    /// <summary>E6: a timer's last attempt is stored with the call of its failure handler, which needs room in the outbox.</summary>
    public static bool MayLackRoomForHandler(this Evidence evidence, Work work, Run attempt) =>
        attempt.Role == Role.Timer && work.Instruction.Has(Op.OnFailure) && MayFindTheOutboxFull(evidence, attempt);

    /// <summary>E6 and E32: without that room, the attempt stores no doubt either, so the next one gets the same failure.</summary>
    public static bool MayNotHaveStoredLastAttempt(this Evidence evidence, Run attempt) =>
        evidence.Work.GetValueOrDefault(attempt.Job.Work) is { } work
        && work.MayHaveFailed(work.Attempts.Where(run => run.Cause == attempt.Cause && run.Id <= attempt.Id))
        && evidence.MayLackRoomForHandler(work, attempt);

    /// <summary>E27: a quarantine parks work at once, and keeps it from running. The simulator says where it has accepted one.</summary>
    public static bool MayFollowFromQuarantine(Finding finding) =>
        finding.Problem is "work is parked before its last attempt" or "work that has a failure handler is parked" or "work does not run"
            or "work that was not to be parked has vanished at a drop";

    /// <summary>E4: nothing is stored of a run that was interrupted or has found no room, so its occurrence has not begun, and
    /// does not hold up an expiry.</summary>
    public static bool HasLeftNoTrace(this History history, Run run)
    {
        var hasFoundNoRoom = run.HasReturned && history.Happened(run.Began, run.Ended, Op.FullShard, Op.FullStore);
        var isCancelled = run.Error.StartsWith(nameof(TaskCanceledException), StringComparison.Ordinal);
        var isInterrupted = (run.End is null || run.HasReturned || isCancelled) && !history.IsCalm(run.Began, run.Ended + Expiring.IdleTime);
        return (hasFoundNoRoom || isInterrupted)
            && !history.Runs.Exists(other => other.IsCommitted && other.Cause.StartsWith(run.Cause, StringComparison.Ordinal));
    }

    // Effects.

    /// <summary>D7: an ordered effect can have been cancelled before the next one ran, by a turn that was then lost.</summary>
    public static bool MayHaveLostItsCancellation(this Work effect, Run next)
    {
        var between = effect.History.Runs.Where(run => run.Entity == effect.Entity && run.Id > effect.Parent!.Id && run.Id < next.Id);
        return between.Any(run => run.HasReturned && effect.History.MayBeLost(run) && Cancels(run));

        bool Cancels(Run run) => run.Block.Exists(one => one.Instruction.Op == Op.Cancel && one.Instruction.Name == effect.Instruction.Name);
    }

    /// <summary>E2: a cancellation takes effect with the commit of its turn, and an attempt can begin until then.</summary>
    public static bool MayPrecedeCancellation(this History history, Run attempt, Run canceller) =>
        attempt.Began <= canceller.Ended + Slack || history.MayCommitLate(canceller.Began, canceller.Ended + Slack);

    /// <summary>D7 and E28: a timer that is set again after a loss can give one occurrence another due time.</summary>
    public static string CauseWithoutDueTime(Run charge) => DueTime().Replace(charge.Cause, "");

    /// <summary>E28: a key whose record is lost counts as new if it comes with other arguments, or in another period of time.</summary>
    public static bool MayBeNewUseOfKey(this History history, Run charge)
    {
        var keyed = history.Runs.Where(run => charge.Cause.StartsWith($"{run.Cause}.", StringComparison.Ordinal))
            .Where(run => run.Role == Role.Request || run.Cause.Split('.')[^1].Contains(Instruction.WordOf(Op.Keyed), StringComparison.Ordinal));
        var slack = keyDelay + history.ClockError;
        return keyed.GroupBy(run => run.Cause).Any(uses => uses.DistinctBy(run => run.Job.Input).Count() > 1
            || PeriodOf(uses.First().Start.Now - slack) != PeriodOf(uses.Last().Start.Now + history.ClockError));

        static long PeriodOf(DateTimeOffset time) => (long)((time - DateTimeOffset.UnixEpoch) / keyPeriod);
    }

    /// <summary>E28 and E37: the two forms of an endpoint derive different causes from a key that has left nothing. The record of
    /// a request that has changed nothing is deleted, so the other form cannot find it.</summary>
    public static bool MayBeNewInOtherForm(this History history, Run later)
    {
        var before = history.Runs.Where(run => run.Id <= later.Id && run.Cause.Split('.')[0] == later.Cause.Split('.')[0]).ToList();
        var attempt = before.FindLastIndex(run => run.Cause.Count('.') == 1);
        return history.HasSwitchedForms(later) && !before.Take(attempt).Any(run => run.IsCommitted);
    }

    // Events and projections.

    /// <summary>D7: after a restore or a failover, the events and rows of an entity that had turns by then can go back.</summary>
    public static bool MayHaveGoneBack(this Evidence evidence, string entity, TimeSpan until) =>
        evidence.Turns[entity].FirstOrDefault() is { } first && evidence.History.WentBack(first.Began - recovery, until);

    /// <summary>E20: an entity that expires can be new again at any time, for its callers and in its row.</summary>
    public static bool MayHaveExpired(string entity) => Expiring.Has(entity);

    /// <summary>E18: a row that the table has rejected is retried with backoff, so a later state of it can be late.</summary>
    public static bool MayWaitForItsRetry(this EntityModel entity) => entity.Snapshots.Exists(one => one.Value < 0);

    /// <summary>Recorder: the model does not follow the sequence numbers of events across a deletion or an expiry.</summary>
    public static bool MayRestartEvents(this EntityModel entity, string key) =>
        Expiring.Has(key) || entity.Snapshots.Exists(one => one.Run.Has(Op.Delete));

    /// <summary>docs/guides/events.md, Gaps: sequence numbers jump after an import or a restore.</summary>
    public static bool MaySkipEventNumbers(this History history, TimeSpan until) =>
        history.Happened(TimeSpan.Zero, until, Op.Reimport, Op.Migrate, Op.Restore, Op.Failover);

    /// <summary>docs/guides/events.md, Gaps: events are kept up to MaxEvents and EventRetention.</summary>
    public static bool MayHaveDroppedEvents(this History history, EntityModel entity, TimeSpan until) =>
        entity.Events.Count > history.Settings.Events || history.Settings.EventSeconds < 1000 || history.Happened(TimeSpan.Zero, until, Op.Later);

    /// <summary>E10: an event takes time to arrive, and a subscriber's poll waits during a fault or a move.</summary>
    public static bool MayStillArrive(this History history, Run publisher, Run watcher)
    {
        var due = history.HasVirtualTime
            ? publisher.Ended + Slack
            : TimeSpan.FromTicks(Math.Max(publisher.Ended.Ticks, watcher.Began.Ticks)) + realDeliveryTime;
        return due >= watcher.Ended || !history.IsCalm(watcher.Began, watcher.Ended);
    }

    /// <summary>E18: the table rejects a negative value, and the row's earlier states wait with it. E20: an expired entity has no row.</summary>
    public static bool MayLackLastRow(string key, EntityView last, long rowHead) => last.Value < 0 || (rowHead == 0 && Expiring.Has(key));

    /// <summary>E18: while the table holds a write of a node, that node's other rows of the projection wait too.</summary>
    public static TimeSpan TimeHeldByTable(this History history, Run writer, TimeSpan arrived)
    {
        var projection = Expiring.Has(writer.Entity) ? nameof(Expiring) : nameof(Lasting);
        var stalls = history.Stalls.Where(stall => stall.Node == writer.Start.Node && stall.Projection == projection);
        return TimeSpan.FromTicks(stalls.Sum(stall => stall.Between(writer.Ended, arrived).Ticks));
    }

    [GeneratedRegex(@"(?<=@)\d{13}-")]
    private static partial Regex DueTime();
}
