using System.Text.Json;
using Divvy.Programs.Application;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>Finds the committed turns, and checks that each has one cause, which is committed too.</summary>
internal sealed class CommitOrder(Evidence evidence)
{
    private readonly History history = evidence.History;

    public void Find()
    {
        history.Runs.ForEach(run => run.IsCommitted = false);
        foreach (var key in history.FinalReads.Keys)
            MarkFrom(history.FinalView(key).Head);
        var witnesses = history.Values.Where(value => value.Name == nameof(Witness));
        foreach (var id in witnesses.SelectMany(value => JsonSerializer.Deserialize<Dictionary<long, DateTimeOffset>>(value.Bytes)!.Keys))
            MarkFrom(id);
        history.Runs.ForEach(Check);
        foreach (var same in history.Runs.Where(run => run.IsCommitted).GroupBy(run => (run.Job.Work, run.Cause)).Where(same => same.Count() > 1))
        {
            var when = HasDropHitARun(same.First().Cause) ? ", and a drop has hit its running caller" : "";
            evidence.Report("once", "a cause has taken effect twice", same.Last(), $"after {same.First()}{when}");
        }
    }

    private bool HasDropHitARun(string callee) => history.Runs.Exists(run => run.IsTurn
        && callee.StartsWith($"{run.Cause}.", StringComparison.Ordinal) && history.Happened(run.Began, run.Ended, Op.Drop));

    private void MarkFrom(long head)
    {
        for (var run = evidence.Find(head); run is { IsCommitted: false }; run = evidence.Find(run.Start.Found!.Head))
            run.IsCommitted = true;
    }

    private void Check(Run run)
    {
        if (run is { IsCommitted: true, HasReturned: false })
            evidence.Report("atomic", "a turn that has not returned is stored", run, run.Error);
        if (run.Start.Leak is { } leak)
            evidence.Report("isolation", $"a turn {leak}", run);
        if (run.Start.Tenant != run.Job.Tenant)
            evidence.Report("context", "a run has the wrong tenant", run, $"has '{run.Start.Tenant}' instead of '{run.Job.Tenant}'");
        if (evidence.Find(run.Job.Parent) is not { IsCommitted: false } parent)
            return;
        if (history.MayBeLost(parent) && run.IsCommitted)
            evidence.Report("going back", $"work is applied whose cause a {history.LossOf(parent)} has lost", run, $"from {parent}");
        // A turn of the same entity can be built on a write in flight, and then fails with it.
        else if (!history.MayBeLost(parent) && (run.IsCommitted || run.Role != Role.Timer))
            evidence.Report("atomic", "work has run whose turn is not stored", run, $"from {parent}");
    }
}
