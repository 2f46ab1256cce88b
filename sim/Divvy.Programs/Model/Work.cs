using Divvy.Programs.Application;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>A message, timer, effect or record, with all that has happened to it.</summary>
internal sealed class Work(History history, Run? parent, string path, Instruction instruction)
{
    /// <summary>The committed turn that has stored it; null: it is a record.</summary>
    public Run? Parent => parent;

    public string Path => path;

    public Instruction Instruction => instruction;

    public Op Op => instruction.Op;

    /// <summary>The entity that runs it.</summary>
    public string Entity => Op.NamesEntity() ? instruction.Name : parent!.Entity;

    /// <summary>The check that reports its faults.</summary>
    public string Check => Op switch
    {
        Op.Send => "messages",
        Op.Record => "records",
        Op.Effect or Op.Ordered => "effects",
        _ => "timers",
    };

    /// <summary>The runs of its own block.</summary>
    public required List<Run> Attempts { get; init; }

    public required List<Run> Handlers { get; init; }

    /// <summary>What the operators' list has of it, or of its handler, at the end.</summary>
    public required List<ParkedWork> Parked { get; init; }

    /// <summary>The first committed turn that has cancelled it.</summary>
    public Run? CancelledBy { get; set; }

    /// <summary>Of a timer: it was cancelled, replaced or deleted while it was set.</summary>
    public bool IsRemoved { get; set; }

    public int MaxAttemptsOf(Run run) => run.Role == Role.Effect ? Provider.Attempts : history.Settings.Attempts;

    /// <summary>Whether some runs of one cause can have used up its attempts. An interrupted run is not known to count.</summary>
    public bool MayHaveFailed(IEnumerable<Run> runs)
    {
        var failed = runs.Where(run => !run.IsCommitted).ToList();
        return failed.Count > 0 && (failed.Count >= MaxAttemptsOf(failed[0]) || failed.Exists(IsDeclined));
    }

    /// <summary>Whether a run can be an operator's retry of parked work.</summary>
    public bool MayBeRetry(Run run)
    {
        var earlier = Attempts.Concat(Handlers).Where(other => SharesAttempts(other, run) && other.Id < run.Id).ToList();
        return MayHaveFailed(earlier) && history.Happened(earlier[0].Began, run.Began, Op.Retry);
    }

    public static bool IsDeclined(Run run) => run.Error.StartsWith(nameof(DeclinedException), StringComparison.Ordinal);

    public override string ToString() => parent is null ? $"{path} for {Entity}" : $"{path} of #{parent.Id} for {Entity}";

    /// <summary>An occurrence of a timer gets another identifier if it moves to release 0.3.0, but keeps its attempts.</summary>
    private static bool SharesAttempts(Run one, Run other) =>
        one.Cause == other.Cause || (one.Role == Role.Timer && other.Role == Role.Timer && one.Start.DueAt == other.Start.DueAt);
}
