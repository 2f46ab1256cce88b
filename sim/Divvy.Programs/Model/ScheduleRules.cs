using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>Setting a recurring timer again does not lose an occurrence that is due (E34).</summary>
internal sealed class ScheduleRules(Evidence evidence)
{
    private readonly History history = evidence.History;

    public void Check()
    {
        foreach (var timer in evidence.Work.Values.Where(work => work.Op.IsRecurring()))
        {
            foreach (var setter in timer.RenewedBy.Append(timer.ReplacedBy).OfType<Run>().Where(setter => HasLostAnOccurrence(timer, setter)))
                evidence.Report("timers", "setting a timer again has lost an occurrence that was due", setter, $"of {timer}");
        }
    }

    /// <summary>Whether a turn does nothing else that can remove the timer.</summary>
    private static bool OnlySetsAgain(Run setter, string name) => !setter.Has(Op.Delete)
        && setter.Block.Count(one => one.Instruction.Name == name && (one.Instruction.Op.IsTimer() || one.Instruction.Op is Op.Disarm or Op.Renew)) == 1;

    private bool HasLostAnOccurrence(Work timer, Run setter)
    {
        var due = TimersModel.NextDueOf(timer, before: setter);
        var isOwnMethod = setter.Job.Work == Job.WorkOf(timer.Path, timer.Parent!.Id);
        if (isOwnMethod || due + history.ClockError >= setter.Start.Now || !OnlySetsAgain(setter, timer.Instruction.Name))
            return false;
        var next = timer.Attempts.Find(attempt => attempt.Id > setter.Id);
        if (history.WentBack(timer.Parent.Began, next?.Ended ?? history.Ended) || timer.MayBeSkipped(due, next ?? setter))
            return false;
        // A timer that has stayed can still be removed before it fires.
        if (next is null)
            return setter == timer.ReplacedBy && timer.CancelledBy is null && evidence.Entities[timer.Entity].DeletionOf(setter) is null;
        return !timer.Attempts.Exists(attempt => attempt.Id > setter.Id && attempt.Start.DueAt <= setter.EndedByClock);
    }
}
