using Divvy.Programs.Application;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>The timers of one incarnation of an entity, as docs/guides/timers.md describes them.</summary>
internal sealed class TimersModel(Evidence evidence)
{
    private readonly History history = evidence.History;
    private readonly Dictionary<string, Work> set = [];

    /// <summary>The timers that are not cancelled, also after they have fired, have failed or were replaced.</summary>
    private readonly List<Work> uncancelled = [];

    public IReadOnlyCollection<Work> All => set.Values;

    /// <summary>By when a timer was due next, after the occurrences that have run, or after those before a turn.</summary>
    public static DateTimeOffset NextDueOf(Work timer, Run? before = null)
    {
        if (timer.Op == Op.Distant)
            return Interpreter.DistantDate;
        var earlier = timer.Attempts.Concat(timer.RenewedBy).Where(run => timer.Op.IsRecurring() && !(run.Id >= before?.Id));
        var last = earlier.MaxBy(run => run.Id) ?? timer.Parent!;
        var interval = timer.Op == Op.Cron ? timer.Instruction.Duration + TimeSpan.FromSeconds(1) : timer.Instruction.Duration;
        return last.EndedByClock + interval;
    }

    public void Set(Work timer)
    {
        Remove(timer.Instruction.Name);
        set[timer.Instruction.Name] = timer;
        uncancelled.Add(timer);
    }

    /// <summary>Notes which of the timers that a turn has found it has replaced. Only its last instruction for each name counts.</summary>
    public void NoteReplaced(IEnumerable<Work> found, Run run)
    {
        foreach (var timer in found.Where(timer => timer.Op.IsRecurring() && !run.Has(Op.Delete)))
        {
            if (set.GetValueOrDefault(timer.Instruction.Name) is { } successor && successor != timer)
                timer.ReplacedBy = run;
        }
    }

    /// <summary>Whether the timer that has a name has an occurrence that became due after a run. That run has then not replaced it.</summary>
    public bool FiresAfter(string name, Run run) =>
        set.GetValueOrDefault(name)?.Attempts.Exists(attempt => attempt.Id > run.Id && attempt.Start.DueAt > run.EndedByClock) == true;

    public void Renew(string name, Run run) => set.GetValueOrDefault(name)?.RenewedBy.Add(run);

    public void Cancel(string name, Run run)
    {
        Remove(name);
        foreach (var timer in uncancelled.Where(timer => timer.Instruction.Name == name))
            timer.CancelledBy = run;
        uncancelled.RemoveAll(timer => timer.CancelledBy is not null);
    }

    public void RemoveAll() => set.Keys.ToList().ForEach(Remove);

    public void Fire(Work timer, Run run)
    {
        var isSet = set.GetValueOrDefault(timer.Instruction.Name) == timer;
        if (isSet && !timer.Op.IsRecurring())
            set.Remove(timer.Instruction.Name);
        CheckDueTime(timer, run);
        if (timer.CancelledBy is null && timer.WasDueWhenReplaced(run))
            return;
        if (!isSet && !timer.MayBeRetry(run))
            evidence.Report("timers", "a timer that is not set has fired", run);
        else if (timer.CancelledBy is { } canceller && !timer.MayBeSetAside(timer.Attempts.Where(attempt => attempt.Cause == run.Cause && attempt != run)))
            evidence.Report("timers", "an operator's retry has fired a cancelled timer", run, $"after {canceller}");
    }

    /// <summary>A turn lists exactly the timers that are set. One that has failed for good is no longer set.</summary>
    public void Compare(IReadOnlyList<string> listed, Run observer)
    {
        foreach (var name in listed.Except(set.Keys).Take(1))
            evidence.Report("timers", "a timer is listed that is not set", observer, $"lists {name}");
        foreach (var name in set.Keys.Except(listed).ToList())
        {
            var timer = set[name];
            set.Remove(name);
            if (timer.Op.IsRecurring() || !timer.MayHaveFailed(timer.Attempts.Where(attempt => attempt.Id < observer.Id)))
                evidence.Report("timers", "a timer has vanished", observer, $"lacks {timer}");
        }
    }

    private void Remove(string name)
    {
        if (set.Remove(name, out var timer))
            timer.IsRemoved = true;
    }

    private void CheckDueTime(Work timer, Run run)
    {
        if (run.Start.DueAt is not { } due)
        {
            evidence.Report("timers", "an occurrence has no due time", run);
            return;
        }

        var since = evidence.MayKeepDueTime(timer) ? timer.Parent!.Start.DueAt!.Value : timer.Parent!.Start.Now;
        var earliest = since + (timer.Op == Op.Cron ? TimeSpan.Zero : timer.Instruction.Duration);
        if (run.Start.Now + history.ClockError < due || due + history.ClockError < earliest)
            evidence.Report("timers", "a timer has fired early", run, $"at {run.Start.Now:O}, due at {due:O}, set for {earliest:O}");
        if (timer.Op == Op.Cron && due.Offset != Interpreter.ZoneOffset)
            evidence.Report("timers", "DueAt does not show the time of its schedule", run, $"has {due:O} in {Interpreter.Zone}");
        var previous = due - timer.Instruction.Duration;
        var mustHaveFired = timer.Op == Op.Each && !history.MayShiftOccurrences() && due > timer.Attempts[0].Start.DueAt;
        if (mustHaveFired && !timer.MayRestartAt(previous) && !timer.Attempts.Exists(attempt => attempt.Start.DueAt == previous))
            evidence.Report("timers", "an occurrence was left out", run);
    }
}
