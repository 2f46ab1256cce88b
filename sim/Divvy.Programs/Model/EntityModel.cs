using Divvy.Programs.Application;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>Executes the committed turns of one entity again, and compares what they have reported.</summary>
internal sealed class EntityModel(Evidence evidence, string key)
{
    private readonly History history = evidence.History;
    private readonly Dictionary<Run, Incarnation> incarnations = [];
    private readonly HashSet<Run> afterDeletion = [];
    private Incarnation current = new(evidence);

    /// <summary>The entity after each committed turn.</summary>
    public List<Snapshot> Snapshots { get; } = [];

    /// <summary>Each event's value, with its sequence number and its turn.</summary>
    public Dictionary<string, (long Sequence, Run Run)> Events { get; } = [];

    public bool HasExpired { get; private set; }

    public int ItemCount => current.Items.Count;

    public int TimerCount => current.Timers.All.Count;

    /// <summary>The turn that has deleted the incarnation of a committed turn; null: none has.</summary>
    public Run? DeletionOf(Run run) => incarnations.GetValueOrDefault(run)?.DeletedBy;

    public EntityModel Replay()
    {
        var turns = evidence.Turns[key].Where(run => run.IsCommitted).ToList();
        var last = history.FinalView(key);
        var seenHeads = turns.Select(run => run.Start.Found!.Head).Append(last.Head).ToHashSet();
        // If an entity expires before its next turn, only its row shows the state that it had.
        seenHeads.UnionWith(history.RowWrites[key].Select(write => write.Row.Head));
        foreach (var run in turns)
            Replay(run, wasSeen: seenHeads.Contains(run.Id));
        var reader = history.FinalReads[key];
        NoticeExpiry(last, reader);
        Compare(last, reader);
        return this;
    }

    private void Replay(Run run, bool wasSeen)
    {
        var work = evidence.Work.GetValueOrDefault(run.Job.Work);
        var own = work?.Parent is { } parent && BelongsToIncarnationOf(parent, run) ? incarnations[parent] : null;
        if (own is { End: "deletion" } && !wasSeen && run.Start.Found is { Head: 0, Value: 0, Timers: [] })
        {
            ReplayAfterDeletion(run, own);
            return;
        }

        NoticeExpiry(run.Start.Found!, run);
        incarnations[run] = current;
        if (own is not null && own != current)
            evidence.Report("incarnations", $"an outcome has reached its entity after its {own.End}", run, $"from {work!.Parent}");
        if (run.Role == Role.Timer && work is not null)
            current.Timers.Fire(work, run);
        Compare(run.Start.Found!, run);
        Execute(run);
        if (work?.MayBeRetry(run) != true && run.Role != Role.Timer)
            current.Uses.Add(run);
        if (run.Has(Op.Delete))
        {
            current.DeletedBy = run;
            End("deletion");
        }

        Snapshots.Add(new(run, current.Head, current.Value, $"{current.Items}"));
    }

    /// <summary>An outcome does, and so does the retry of an occurrence that was half done when its entity was deleted.</summary>
    private bool BelongsToIncarnationOf(Run parent, Run run) => run.IsHandler || afterDeletion.Contains(parent)
        || (run.Role == Role.Timer && incarnations[parent].End == "deletion" && run.Uses(Op.Call, Op.Keyed));

    /// <summary>A handler of a deleted entity works on a new one, of which only the messages and effects remain.</summary>
    private void ReplayAfterDeletion(Run run, Incarnation former)
    {
        incarnations[run] = former;
        afterDeletion.Add(run);
        var successor = current;
        current = new(evidence);
        foreach (var (path, one) in run.Block.Where(one => one.Instruction.Op != Op.Publish))
            Execute(run, path, one);
        current.Timers.RemoveAll();
        current = successor;
    }

    private void Compare(EntityView seen, Run observer)
    {
        if (seen.Head != current.Head || seen.Value != current.Value)
            evidence.Report("linearizable", "a turn has not found the last state", observer, $"has found #{seen.Head} after #{current.Head}");
        if (seen.Items is { } items && items != $"{current.Items}")
            evidence.Report("collections", "the items differ", observer, $"has found '{items}' instead of '{current.Items}'");
        current.Timers.Compare(seen.Timers, observer);
    }

    private void Execute(Run run)
    {
        current.Head = run.Id;
        var timers = current.Timers.All.ToList();
        foreach (var (path, one) in run.Block)
            Execute(run, path, one);
        current.Timers.NoteReplaced(timers, run);
        if (Expiring.Has(key))
            current.Head = run.Id;
    }

    private void Execute(Run run, string path, Instruction one)
    {
        switch (one.Op)
        {
            case Op.Set:
                current.Value = one.Number;
                break;
            case Op.Clear:
                current.Head = 0;
                current.Value = 0;
                current.Effects.Clear();
                break;
            case >= Op.Put and <= Op.Scan:
                var expected = current.Items.Execute(one, run.Id);
                if (expected is not null && expected != run.ResultOf(path))
                    evidence.Report("collections", "a result differs", run, $"has got '{run.ResultOf(path)}' instead of '{expected}' from {one}");
                break;
            case Op.Publish:
                Publish(run, path);
                break;
            case >= Op.After and <= Op.Renew when one.Op != Op.Disarm && IsOfEndedTimer(run, one.Name):
                evidence.Work.GetValueOrDefault(Job.WorkOf(path, run.Id))?.IsRemoved = true;
                break;
            case Op.Renew when run.ResultOf(path) == bool.TrueString:
                current.Timers.Renew(one.Name, run);
                break;
            case >= Op.After and <= Op.Cron:
                current.Timers.Set(evidence.Work[Job.WorkOf(path, run.Id)]);
                break;
            case Op.Disarm:
                current.Timers.Cancel(one.Name, run);
                break;
            case Op.Effect or Op.Ordered:
                current.Effects[one.Name] = evidence.Work[Job.WorkOf(path, run.Id)];
                break;
            case Op.Cancel when current.Effects.TryGetValue(one.Name, out var effect):
                effect.CancelledBy ??= run;
                break;
        }
    }

    /// <summary>An occurrence that has outlasted its timer cannot set that name.</summary>
    private bool IsOfEndedTimer(Run run, string name)
    {
        if (run.Role != Role.Timer || run.Job.Timer != name || evidence.Work.GetValueOrDefault(run.Job.Work) is not { } timer)
            return false;
        var hasEnded = (timer.CancelledBy is { } canceller && canceller != run) || (timer.IsRemoved && !timer.Op.IsRecurring());
        if (timer.MayNotHaveBeenParked(run) && current.Timers.FiresAfter(name, run))
            return true;
        // docs/operate/upgrades.md: version 0.4.0 takes a replaced timer for one that is still set.
        return hasEnded || (timer.WasDueWhenReplaced(run) && !run.Start.IsOfFormerRelease);
    }

    /// <summary>Sequence numbers are consecutive. They can jump after an import or a restore, and start again after a deletion.</summary>
    private void Publish(Run run, string path)
    {
        if (!long.TryParse(run.ResultOf(path), out var lastEvent))
            return;
        var before = current.LastEvent;
        if (before?.Run == run)
            lastEvent = before.Value.Sequence;
        var mayJump = history.MaySkipEventNumbers(run.Ended);
        if (lastEvent < before?.Sequence || (lastEvent > before?.Sequence && !mayJump))
            evidence.Report("events", "LastEvent is wrong", run, $"has got {lastEvent} after the event {before?.Sequence}");
        current.LastEvent = (lastEvent + 1, run);
        Events[Job.WorkOf(path, run.Id)] = current.LastEvent.Value;
    }

    /// <summary>An entity that expires has done so if a turn finds it new. That must not have been early, and must not
    /// have removed a timer that was due by then.</summary>
    private void NoticeExpiry(EntityView seen, Run observer)
    {
        if (!Expiring.Has(key) || seen.Head != 0 || current.Head == 0)
            return;
        HasExpired = true;
        var lastCall = current.Uses.FindLast(use => !use.IsHandler);
        var lastUse = current.Uses.LastOrDefault();
        if ((FindEarlySign(lastCall, observer) ?? FindRetriedTimer()) is { } sign)
            evidence.Report("expiry", sign.Problem, observer, sign.Details);
        else if (FindEarlySign(lastUse, observer) is not null)
            evidence.Report("expiry", "an outcome has not counted as use", observer, $"has found it deleted after {lastUse}");
        End("expiry");
    }

    private (string Problem, string Details)? FindEarlySign(Run? use, Run observer)
    {
        var earliest = use?.Start.Now + Expiring.IdleTime - history.ClockError;
        if (observer.Start.Now + (observer.Ended - observer.Began) < earliest)
            return ("an entity has expired early", $"has found it deleted after {use}");
        var waiting = current.Timers.All.Where(timer => timer.Op.IsRecurring() || timer.Attempts.Count == 0);
        var due = waiting.FirstOrDefault(timer => TimersModel.NextDueOf(timer) < earliest && !timer.MayBeSkippedInAPause(observer));
        return due is null ? null : ("a timer that was due is removed", $"lacks {due}");
    }

    private (string Problem, string Details)? FindRetriedTimer()
    {
        foreach (var timer in current.Timers.All.Where(timer => timer.Attempts.Count > 0))
        {
            var occurrence = timer.Attempts.FindAll(attempt => attempt.Cause == timer.Attempts[^1].Cause);
            if (timer.Op.IsRecurring() && occurrence.TrueForAll(history.HasLeftNoTrace))
                continue;
            if (!occurrence.Exists(attempt => attempt.IsCommitted) && !timer.MayHaveFailed(occurrence))
                return ("a timer that was being retried is removed", $"lacks {timer}");
        }

        return null;
    }

    private void End(string how)
    {
        current.End = how;
        current.Timers.RemoveAll();
        current = new(evidence);
    }

    /// <summary>What an entity has after a turn. The head is 0 if that has cleared or deleted the state.</summary>
    public sealed record Snapshot(Run Run, long Head, int Value, string Items);

    /// <summary>An entity from its first turn to its deletion.</summary>
    private sealed class Incarnation(Evidence evidence)
    {
        public long Head { get; set; }

        public int Value { get; set; }

        public Dictionary<string, Work> Effects { get; } = [];

        public ItemsModel Items { get; } = new();

        public TimersModel Timers { get; } = new(evidence);

        public (long Sequence, Run Run)? LastEvent { get; set; }

        /// <summary>The turns that put off its expiry.</summary>
        public List<Run> Uses { get; } = [];

        public Run? DeletedBy { get; set; }

        /// <summary>What has ended it.</summary>
        public string End { get; set; } = "";
    }
}
