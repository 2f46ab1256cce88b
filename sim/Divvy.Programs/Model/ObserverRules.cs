using Divvy.Programs.Application;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>What subscribers and the projected table may get, by docs/guides/events.md and docs/guides/projections.md.</summary>
internal sealed class ObserverRules(Evidence evidence)
{
    /// <summary>The manual says that a row is usually a quarter of a second behind.</summary>
    private static readonly TimeSpan maxLag = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan slowWrite = TimeSpan.FromSeconds(15);

    private readonly History history = evidence.History;

    public void Check()
    {
        foreach (var run in history.Runs.Where(run => run is { Role: Role.Client, HasReturned: true }))
        {
            var one = run.Block[0].Instruction;
            if (one.Op == Op.Watch && evidence.Entities.TryGetValue(one.Name, out var watched))
                CheckEvents(run, watched, one.Name);
            if (one.Op == Op.Sync && evidence.Entities.TryGetValue(one.Name, out var synced))
                CheckSync(run, synced, one.Name);
        }

        foreach (var (key, entity) in evidence.Entities)
        {
            CheckWrites(key, entity);
            CheckLastRow(key);
        }
    }

    private void CheckEvents(Run watcher, EntityModel entity, string key)
    {
        if (history.WentBack(TimeSpan.Zero, watcher.Ended))
            return;
        var mayRestart = Expiring.Has(key) || entity.Snapshots.Exists(one => one.Run.Has(Op.Delete));
        var mayHaveGaps = mayRestart || entity.Events.Count > history.Settings.Events || history.Settings.EventSeconds < 1000
            || history.Happened(TimeSpan.Zero, watcher.Ended, Op.Reimport, Op.Migrate, Op.Later);
        var last = 0L;
        foreach (var parts in watcher.Observations.Select(seen => seen.Result.Split(' ')))
        {
            var sequence = long.Parse(parts[0]);
            if (parts[1] == ClientInstructions.Gap && !mayHaveGaps)
                evidence.Report("events", "a subscriber is told of a gap that has no reason", watcher, $"after {last}");
            var isExpected = entity.Events.TryGetValue(parts[1], out var published) && (published.Sequence == sequence || mayRestart);
            if (parts[1] != ClientInstructions.Gap && (!isExpected || (last > 0 && sequence != last + 1)))
                evidence.Report("events", "a subscriber has got a wrong event", watcher, $"has got {parts[1]} as number {sequence} after {last}");
            last = sequence;
        }

        var isMissed = entity.Events.Values.Any(one => one.Sequence > last && one.Run.Ended + FairnessRules.Slack < watcher.Ended);
        if (isMissed && !mayRestart && history.IsCalm(watcher.Began, watcher.Ended))
            evidence.Findings.Add(new("events", "a subscriber has missed an event", key, $"{watcher} has stopped at {last}"));
    }

    private void CheckSync(Run waiter, EntityModel entity, string key)
    {
        var stored = entity.Snapshots.FindLastIndex(one => one.Run.Ended + FairnessRules.Slack < waiter.Began);
        if (stored < 0 || Expiring.Has(key) || history.IsFaulty(TimeSpan.Zero, waiter.Ended))
            return;
        var head = history.RowWrites[key].LastOrDefault(write => write.At <= waiter.Ended).Row?.Head ?? 0;
        if (!entity.Snapshots.Skip(stored).Any(one => one.Head == head))
            evidence.Findings.Add(new("projections", "a wait has ended before its row was written", key, $"{waiter} has left #{head}"));
    }

    /// <summary>A row goes only through states that its entity has had, and never back.</summary>
    private void CheckWrites(string key, EntityModel entity)
    {
        var last = 0L;
        foreach (var (at, row) in history.RowWrites[key].Where(write => !history.WentBack(TimeSpan.Zero, write.At)))
        {
            var isPossible = row.Head == 0 && (last == 0 || Expiring.Has(key));
            if (!isPossible && !entity.Snapshots.Exists(one => one.Head == row.Head && one.Run.Id >= last))
            {
                var problem = row.IsDeleted
                    ? "the row of an entity that exists was deleted"
                    : "a row has got a state that was not stored, or an older one";
                var when = history.Happened(at - slowWrite, at, Op.Migrate) ? " during a migration" : "";
                evidence.Findings.Add(new("projections", problem, key, $"{key} has got #{row.Head} after #{last}{when}"));
                return;
            }

            last = Math.Max(last, row.Head);
        }
    }

    private void CheckLastRow(string key)
    {
        var view = history.FinalView(key);
        var writes = history.RowWrites[key].ToList();
        var head = writes.LastOrDefault().Row?.Head ?? 0;
        if (view.Value < 0 || (head == 0 && Expiring.Has(key)))
            return;
        var details = $"{key} has #{view.Head}, and its row #{head}";
        if (head != view.Head)
        {
            evidence.Findings.Add(new("projections", "a row lacks the last state", key, details) { IsPending = true });
            return;
        }

        var arrived = writes.Find(write => write.Row.Head == head).At;
        var wasRejected = evidence.Entities[key].Snapshots.Exists(one => one.Value < 0);
        if (evidence.Find(head) is { } writer && !wasRejected && LagOf(writer, arrived) > maxLag && history.IsCalm(arrived - maxLag, arrived))
            evidence.Findings.Add(new("fairness", "a row has waited for others", key, details));
    }

    /// <summary>How long the row of a turn took to arrive, without the time in which the table itself held a write.</summary>
    private TimeSpan LagOf(Run writer, TimeSpan arrived)
    {
        var projection = Expiring.Has(writer.Entity) ? nameof(Expiring) : nameof(Lasting);
        var stalls = history.Stalls.Where(stall => stall.Node == writer.Start.Node && stall.Projection == projection);
        var stalled = TimeSpan.FromTicks(stalls.Sum(stall => stall.Between(writer.Ended, arrived).Ticks));
        return arrived - writer.Ended - stalled;
    }
}
