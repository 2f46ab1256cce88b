using System.Text.Json;
using Divvy.Programs.Application;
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
            evidence.Report("once", "a cause has taken effect twice", same.Last(), $"after {same.First()}");
    }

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
        if (run.End?.ThreadFault is { } fault)
            evidence.Report("threads", fault, run);
        if (run.Start.Tenant != run.Job.Tenant)
            evidence.Report("context", "a run has the wrong tenant", run, $"has '{run.Start.Tenant}' instead of '{run.Job.Tenant}'");
        if (evidence.Find(run.Job.Parent) is not { IsCommitted: false } parent)
            return;
        if (history.MayBeLost(parent) && run.IsCommitted)
            evidence.Report("going back", $"work is applied whose cause a {history.LossOf(parent)} has lost", run, $"from {parent}");
        else if (!history.MayBeLost(parent) && !Allowances.MayRunOnUnstoredTurn(run))
            evidence.Report("atomic", "work has run whose turn is not stored", run, $"from {parent}");
    }
}
