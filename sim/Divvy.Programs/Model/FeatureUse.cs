using Divvy.Programs.Findings;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>Finds the features that have acted on each entity. It counts what has happened, and not what was
/// generated: a timer counts when it has fired, and a cancellation when it had something to cancel.</summary>
internal static class FeatureUse
{
    public static List<IReadOnlySet<Feature>> Of(Evidence evidence)
    {
        var work = evidence.Work.Values.ToLookup(one => one.Entity);
        var finalPath = evidence.History.Prefix + History.FinalPath;
        var asked = evidence.Observations.Where(one => !one.Run.Cause.StartsWith(finalPath, StringComparison.Ordinal)).ToLookup(one => one.Seen.Name);
        List<IReadOnlySet<Feature>> all = [];
        foreach (var key in evidence.Entities.Keys)
        {
            var candidates = evidence.Turns[key].SelectMany(OfTurn)
                .Concat(work[key].SelectMany(one => OfWork(evidence.History, one)))
                .Concat(asked[key].SelectMany(one => OfCall(one.Run, one.Seen)))
                .Concat(OfEntity(evidence, key));
            all.Add(candidates.Where(one => one.IsUsed).Select(one => one.Feature).ToHashSet());
        }

        return all;
    }

    private static (Feature Feature, bool IsUsed)[] OfTurn(Run turn) =>
    [
        (Feature.State, turn.IsCommitted && turn.Has(Op.Set)),
        (Feature.ClearedState, turn.IsCommitted && turn.Has(Op.Clear)),
        (Feature.Dictionary, turn.IsCommitted && turn.Has(Op.Put)),
        (Feature.List, turn.IsCommitted && turn.Has(Op.Append)),
        (Feature.Event, turn.IsCommitted && turn.Has(Op.Publish)),
        (Feature.Deletion, turn.IsCommitted && turn.Has(Op.Delete)),
        (Feature.ResultHandler, turn.Role == Role.Result),
        (Feature.FailureHandler, turn.Role == Role.Failure),
        (Feature.Exception, turn.Error is not "" && !Work.IsDeclined(turn)),
        (Feature.DeclaredException, Work.IsDeclined(turn)),
        (Feature.Context, turn.Start.Tenant is not null),
        (Feature.AbandonedCall, IsAbandoned(turn)),
        (Feature.AbandonedCall, turn.HasReturned && turn.Block.Exists(one => one.Instruction.Op == Op.Abandon && one.Instruction.Has(Op.Call))),
        .. turn.Observations.SelectMany(seen => OfCall(turn, seen)),
    ];

    private static bool IsAbandoned(Run turn) =>
        turn.Cause.Split('.') is [.., var outer, _] && outer.EndsWith(Instruction.WordOf(Op.Abandon), StringComparison.Ordinal);

    /// <summary>A call acts on both the caller and the callee.</summary>
    private static (Feature Feature, bool IsUsed)[] OfCall(Run caller, Observation seen) =>
    [
        (Feature.Read, seen.Op == Op.Read),
        (Feature.Exists, seen.Op == Op.Exists),
        (Feature.NewId, seen.Op == Op.NewId),
        (Feature.KeyedCall, seen.Op == Op.Keyed),
        (Feature.KeyedRequest, seen.Op.IsCall() && caller.Role == Role.Request),
        (Feature.KeyAtEntity, caller is { Role: Role.Client, Block: [var step] } && SingleCallRequests.Includes(step.Instruction)),
        (Feature.Wait, caller is { Role: Role.Client, Block: [{ Instruction.Op: Op.Await }] }),
        (Feature.AwaitedCall, seen.Op == Op.Call && caller.IsTurn),
        (Feature.ConcurrentCall, seen.Op == Op.Call
            && seen.Path[caller.Cause.Length..].Contains(Instruction.WordOf(Op.Together), StringComparison.Ordinal)),
    ];

    private static (Feature Feature, bool IsUsed)[] OfWork(History history, Work work)
    {
        var hasRun = work.Attempts.Count > 0;
        var hasFailed = work.Handlers.Count == 0 && !work.Attempts.Exists(run => run.HasReturned) && work.MayHaveFailed(work.Attempts);
        return
        [
            (Feature.Message, hasRun && work.Op == Op.Send),
            (Feature.Record, hasRun && work.Op == Op.Record),
            (Feature.SingleTimer, hasRun && work.Op == Op.After),
            (Feature.IntervalTimer, hasRun && work.Op is Op.Every or Op.Each),
            (Feature.CronTimer, hasRun && work.Op == Op.Cron),
            (Feature.Effect, hasRun && work.Op == Op.Effect),
            (Feature.OrderedEffect, hasRun && work.Op == Op.Ordered),
            (Feature.CancelledTimer, work.Op.IsTimer() && work.CancelledBy is { } canceller && !work.Attempts.Contains(canceller)),
            (Feature.CancelledEffect, work.Op.IsEffect() && work.CancelledBy is not null),
            (Feature.Parking, work.Parked.Count > 0 || (hasFailed && !work.Op.IsEffect())),
            (Feature.Retry, work.Attempts.Exists(work.MayBeRetry)),
            (Feature.Drop, hasFailed && work.Parked.Count == 0 && history.Happened(work.Attempts[^1].Ended, history.Ended, Op.Drop)),
        ];
    }

    /// <summary>A command for the whole namespace counts if it falls between two turns of the entity.</summary>
    private static (Feature Feature, bool IsUsed)[] OfEntity(Evidence evidence, string key)
    {
        var history = evidence.History;
        var from = evidence.Turns[key].First().Began;
        var to = evidence.Turns[key].Last().Began;
        return
        [
            (Feature.Expiry, evidence.Entities[key].HasExpired),
            (Feature.Projection, history.RowWrites.Contains(key)),
            (Feature.Pause, history.Happened(from, to, Op.Pause)),
            (Feature.Rebuild, history.Happened(from, to, Op.Rebuild)),
            (Feature.Import, history.Happened(from, to, Op.Reimport, Op.Migrate)),
        ];
    }
}
