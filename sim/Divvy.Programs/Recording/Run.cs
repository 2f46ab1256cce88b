using Divvy.Programs.Language;

namespace Divvy.Programs.Recording;

/// <summary>One execution of a block, as the recorder has seen it. It may or may not have taken effect.</summary>
internal sealed class Run(long id, RunStart start, TimeSpan began)
{
    /// <summary>Runs are numbered in the order in which they begin.</summary>
    public long Id => id;

    public RunStart Start => start;

    public Role Role => start.Role;

    public string Entity => start.Entity;

    public string Cause => start.Cause;

    public Job Job => start.Job;

    public bool IsTurn => Role >= Role.Call;

    public bool IsHandler => Role is Role.Result or Role.Failure;

    public TimeSpan Began { get; } = began;

    /// <summary>When it ended, or when it began if its process died first.</summary>
    public TimeSpan Ended { get; set; } = began;

    /// <summary>When it ended, by its node's clock.</summary>
    public DateTimeOffset EndedByClock => start.Now + (Ended - Began);

    /// <summary>Null: its process died first.</summary>
    public RunEnd? End { get; set; }

    public bool HasReturned => End is { Error: null };

    public string Error => End?.Error ?? "";

    public IReadOnlyList<Observation> Observations => End?.Observations ?? [];

    /// <summary>Whether it is a turn whose changes are part of the final values. The model sets it.</summary>
    public bool IsCommitted { get; set; }

    public List<(string Path, Instruction Instruction)> Block => field ??= [.. Instruction.Unroll(Cause, BlockParser.Parse(start.Code))];

    /// <summary>The instructions that it executes itself, in all its branches.</summary>
    public List<(string Path, Instruction Instruction)> OwnInstructions => field ??= [.. Flatten(Block)];

    /// <summary>Like <see cref="OwnInstructions"/>, without repetitions, and with the instructions that enclose them.</summary>
    public List<Instruction> Outline => field ??= [.. BlockParser.Parse(start.Code).SelectMany(one => one.FlattenOwn())];

    public bool Has(Op op) => Block.Exists(one => one.Instruction.Op == op);

    /// <summary>Whether it has one of some instructions in any of its branches.</summary>
    public bool Uses(params Op[] ops) => Outline.Exists(one => ops.Contains(one.Op));

    /// <summary>The paths of the calls that it has begun after it had got a result.</summary>
    public IEnumerable<string> CallsAfter(Observation seen) => End!.Calls.Skip(seen.CallsBefore);

    /// <summary>How many calls and reads it can send to an entity, in all its branches.</summary>
    public int CountRequestsTo(string entity) =>
        OwnInstructions.Count(one => one.Instruction.Name == entity && (one.Instruction.Op.IsCall() || one.Instruction.Op is Op.Read or Op.Peek or Op.Batch or Op.Await));

    public string? ResultOf(string path) => Observations.FirstOrDefault(one => one.Path == path)?.Result;

    public override string ToString() =>
        $"#{id} ({(Job.LateBy is not null ? "late " : "")}{Role.ToString().ToLowerInvariant()} {Cause}{(Entity is "" ? "" : $" of {Entity}")})";

    /// <summary>A line for a timeline.</summary>
    public string Describe()
    {
        var outcome = End is null ? "interrupted" : End.Error ?? "returned";
        var found = start.Found is { } view ? $" after #{view.Head}" : "";
        var results = Observations.Select(one => $"; {Instruction.WordOf(one.Op)} {one.Name}: {one.Failure} {one.Result}");
        return $"{this} on {start.Node}{(start.IsOfFormerRelease ? " (former release)" : "")}{found}: {(IsCommitted ? "committed" : outcome)}{string.Concat(results)}";
    }

    private static IEnumerable<(string, Instruction)> Flatten(IEnumerable<(string Path, Instruction Instruction)> block) => block.SelectMany(one =>
        one.Instruction.Op.IsControl() ? Flatten(Instruction.Unroll(one.Path, one.Instruction.Body)) : [one]);
}
