using Divvy.Programs.Application;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>A message, timer, effect or record, with all that has happened to it.</summary>
internal sealed class Work(History history, Run? parent, string path, Instruction instruction)
{
    public History History => history;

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
        Op.Send or Op.Stray => "messages",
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

    /// <summary>Of a recurring timer: the turn that has set another timer in its place.</summary>
    public Run? ReplacedBy { get; set; }

    /// <summary>Of a recurring timer: the turns that have set it again as it was.</summary>
    public List<Run> RenewedBy { get; } = [];

    public int MaxAttemptsOf(Run run) => run.Role == Role.Effect ? Provider.Attempts : history.Settings.Attempts;

    public static bool IsDeclined(Run run) => run.Error.StartsWith(nameof(DeclinedException), StringComparison.Ordinal);

    public override string ToString() => parent is null ? $"{path} for {Entity}" : $"{path} of #{parent.Id} for {Entity}";
}
