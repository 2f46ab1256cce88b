using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>What a caller may be told, by docs/guides/entity-calls.md and docs/guides/idempotency.md.</summary>
internal sealed class CallRules(Evidence evidence)
{
    private readonly History history = evidence.History;

    /// <summary>For each entity, the turns whose callers have got a reply, and by when.</summary>
    private readonly ILookup<string, (long Turn, TimeSpan At)> acknowledged = evidence.Observations
        .Where(one => one.Seen.Op.IsCall() && evidence.Find(one.Seen.Result) is { IsCommitted: true })
        .ToLookup(one => one.Seen.Name, one => (evidence.Find(one.Seen.Result)!.Id, one.Run.Ended));

    public void Check()
    {
        foreach (var (run, seen) in evidence.Observations)
        {
            if (seen.Failure is "TimedOut" && run.IsTurn && history.MayHaveTimedOut(run))
                continue;
            var isCycle = run.IsTurn && seen.Op is Op.Call or Op.Keyed or Op.Read or Op.Peek && (seen.Name == run.Entity || run.Job.Callers.Contains(seen.Name));
            if (isCycle && seen.Failure is not "Cycle")
                evidence.Report("cycles", "a call to its own chain has not failed at once", run, $"has got {seen.Failure} {seen.Result}");
            else if (seen.Failure is not null)
                CheckFailure(run, seen, isCycle);
            else if (seen.Op.IsCall())
                CheckResult(run, seen);
            else if (seen.Op.IsRead())
                CheckRead(run, seen);
            else if (seen.Op is Op.Exists or Op.List && run.Role == Role.Client)
                CheckExistence(run, seen);
        }

        CheckKeys();
        CheckResponses();
    }

    private void CheckResult(Run run, Observation seen)
    {
        var callee = evidence.Find(seen.Result);
        if (callee?.Cause != seen.Path || callee.Job.Input != seen.Input)
            evidence.Report("once", "a call has got the reply of another", run, $"has got {callee} for {seen.Path}");
        else if (!callee.IsCommitted && !history.MayBeLost(callee))
            evidence.Report("linearizable", "an acknowledged call is not stored", callee);
        else if (!callee.IsCommitted && run.IsCommitted)
            evidence.Report("going back", $"a turn is stored whose call a {history.LossOf(callee)} has lost", run, $"has called {callee}");

        if (run.Role == Role.Client && seen.Op == Op.Call && evidence.Causes[seen.Path].Count() > 1 && !history.MayRunAgain(run))
            evidence.Report("progress", "a call has run twice without a fault", run, $"in {seen.Path}");
    }

    private void CheckRead(Run run, Observation seen)
    {
        var view = seen.View!;
        if (evidence.Find(view.Head) is { IsCommitted: false } writer)
        {
            if (!history.MayBeLost(writer))
                evidence.Report("linearizable", "a read has seen a turn that is not stored", writer, $"was seen by {run}");
            else if (run.IsCommitted)
                evidence.Report("going back", "a turn is stored that has read a lost state", run, $"has seen {writer}");
            return;
        }

        if (view.Head == 0 && history.MayFindNew(run, seen.Name))
            return;
        var possible = SnapshotsDuring(run, seen.Name);
        if (!possible.Exists(one => (one?.Head ?? 0, one?.Value ?? 0, one?.Items ?? "0 items") == (view.Head, view.Value, view.Items)))
        {
            var details = $"has seen #{view.Head} with {view.Items} in {seen.Name}";
            evidence.Report("linearizable", "a read has seen what its entity did not have then", run, details);
        }
    }

    private void CheckExistence(Run run, Observation seen)
    {
        var possible = SnapshotsDuring(run, seen.Name);
        var isPossible = bool.Parse(seen.Result)
            ? possible.Exists(one => one is not null && !one.Run.Has(Op.Delete)) || evidence.MaySeeLostTurn(run, seen.Name)
            : Allowances.MayHaveExpired(seen.Name) || possible.Exists(one => one is null or { Head: 0, Value: 0, Items: "0 items" });
        if (!isPossible && !history.MayBeLost(run))
            evidence.Report("existence", $"the answer is wrongly {seen.Result}", run, $"has asked for {seen.Name} with {seen.Path}");
    }

    /// <summary>What an entity can have been for a run's read, which may replay that of an earlier run. Null stands for
    /// the entity before its first turn.</summary>
    private List<EntityModel.Snapshot?> SnapshotsDuring(Run run, string entity)
    {
        var from = evidence.Causes[run.Cause].First().Began;
        var least = acknowledged[entity].Where(one => one.At < from).Select(one => one.Turn).DefaultIfEmpty().Max();
        List<EntityModel.Snapshot?> all = [null, .. evidence.Entities.GetValueOrDefault(entity)?.Snapshots ?? []];
        return all.FindAll(one => one is null ? least == 0 : one.Run.Id >= least && one.Run.Began <= run.Ended);
    }

    private void CheckFailure(Run run, Observation seen, bool isCycle)
    {
        if (!seen.MayHaveRun && !evidence.MayBeMadeAgain(run) && !evidence.MayHaveLostItsFailure(seen) && FindChange(seen.Path) is { } change)
        {
            var details = $"has caused {change} in one of {evidence.Causes[change.Cause].Count()} runs: {seen.Result}";
            evidence.Report("reruns", "a call that is said to have changed nothing has done so", run, details);
        }

        if (!isCycle && !evidence.MayFail(run, seen))
            evidence.Report("no call fails", $"a call has failed with {seen.Failure} without a fault", run, $"in {seen.Path}: {seen.Result}");
    }

    /// <summary>The committed turn of a call, or of a call that it has made.</summary>
    private Run? FindChange(string path) => history.Runs.Find(run =>
        run.IsCommitted && (run.Cause == path || run.Cause.StartsWith($"{path}.", StringComparison.Ordinal)));

    /// <summary>Within its retention, a key takes effect for one call only.</summary>
    private void CheckKeys()
    {
        var uses = evidence.Observations
            .Where(one => one.Seen.Op == Op.Keyed && evidence.Find(one.Seen.Result) is { IsCommitted: true } turn && !Allowances.MayBeAnotherCallersKey(turn))
            .GroupBy(one => (one.Seen.Name, one.Seen.Number), one => evidence.Find(one.Seen.Result)!);
        foreach (var turns in uses.Select(key => key.Distinct().OrderBy(turn => turn.Id).ToList()))
        {
            foreach (var (first, second) in turns.Zip(turns.Skip(1)).Where(pair => !history.MayHaveForgottenKey(pair.First, pair.Second)))
                evidence.Report("once", "a key has taken effect for two calls", second, $"after {first}");
        }
    }

    private void CheckResponses()
    {
        var pathsOfKeys = history.Responses.ToLookup(one => (one.Request.Name, one.Request.Number), one => one.Path);
        Dictionary<string, (string Body, TimeSpan At)> stored = [];
        foreach (var (path, request, response, sent, at) in history.Responses)
        {
            var hasOwnKey = pathsOfKeys[(request.Name, request.Number)].All(other => other == path);
            if (response.Status == 422 && hasOwnKey && !evidence.MayPassOnAFailure(path))
                Report("a caller's new key is taken for another's", path, response);
            var isRepeat = stored.TryGetValue(path, out var first) && sent > first.At;
            if (response.Status != 200)
            {
                var mustSucceed = isRepeat || (response.Status is not (409 or 422) && !evidence.Causes[path].Any());
                if (mustSucceed && !history.MayNotReachItsRecord(sent, at))
                    Report("a request has failed without a fault", path, response);
                continue;
            }

            if (!response.Body.StartsWith($"{path} ", StringComparison.Ordinal))
                Report("a request has got the response of another", path, response);
            var isStored = !history.MayNotBeReplayed(response, evidence.Find(response.Body.Split(' ')[^1]), sent, at);
            if (first.Body is not null && first.Body != response.Body && (isStored || isRepeat))
                Report("a repeat has got another response", path, response);
            if (isStored)
                stored.TryAdd(path, (response.Body, at));
        }
    }

    private void Report(string problem, string path, Response response) =>
        evidence.Findings.Add(new("requests", problem, "", $"{path} has got {response}"));
}
