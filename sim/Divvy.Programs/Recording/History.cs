using System.Collections.Concurrent;
using Divvy.Programs.Language;

namespace Divvy.Programs.Recording;

/// <summary>All that was observed while a script ran. It is the model's only input.</summary>
/// <param name="script">The script.</param>
/// <param name="prefix">Begins all its paths, to tell them from those of earlier scripts on the same cluster.</param>
internal sealed class History(Script script, string prefix = "")
{
    /// <summary>Follows the prefix in the paths of the reads that collect the final values.</summary>
    public const string FinalPath = "end";

    public Script Script => script;

    public Settings Settings => script.Settings;

    public string Prefix => prefix;

    /// <summary>False: the processes share a real machine, so nothing is expected of their speed.</summary>
    public bool HasVirtualTime { get; init; }

    public List<Run> Runs { get; set; } = [];

    public List<LogRecord> Records { get; set; } = [];

    public ConcurrentQueue<Operation> Operations { get; } = [];

    public ConcurrentQueue<(string Path, Instruction Request, Response Response, TimeSpan Sent, TimeSpan At)> Responses { get; } = [];

    /// <summary>The attempts of requests with a single call, and the form of the endpoint that each has reached.</summary>
    public ConcurrentQueue<(string Path, bool IsAtEntity, TimeSpan Sent)> SingleCalls { get; } = [];

    /// <summary>The writes that the table has accepted, by key.</summary>
    public ILookup<string, (TimeSpan At, Row Row)> RowWrites { get; set; } = Array.Empty<(TimeSpan, Row)>().ToLookup(_ => "");

    public List<Stall> Stalls { get; set; } = [];

    /// <summary>The last read of each entity, made after all work had ended.</summary>
    public Dictionary<string, Run> FinalReads { get; } = [];

    /// <summary>The stored values after all work had ended.</summary>
    public IReadOnlyList<ExportedValue> Values { get; set; } = [];

    public IReadOnlyList<ParkedWork> Parked { get; set; } = [];

    public TimeSpan Ended { get; set; }

    /// <summary>By how much two readings of the nodes' clocks can differ from the true time between them.</summary>
    public TimeSpan ClockError => TimeSpan.FromMilliseconds(2000 * Settings.Skew
        + Operations.Where(one => one.Op is Op.ClockStep or Op.Drift).Sum(one => one.Instruction.Number));

    /// <summary>Whether a node has run the former release.</summary>
    public bool HasFormerRelease => Runs.Exists(run => run.Start.IsOfFormerRelease);

    public bool Includes(Job job) => job.Path.StartsWith(prefix, StringComparison.Ordinal);

    public EntityView FinalView(string entity) => FinalReads[entity].Observations[0].View!;

    /// <summary>Whether the request of a run had reached both forms of its endpoint.</summary>
    public bool HasSwitchedForms(Run run) => SingleCalls
        .Where(one => one.Sent <= run.Began && run.Cause.StartsWith($"{one.Path}.", StringComparison.Ordinal))
        .DistinctBy(one => one.IsAtEntity).Count() > 1;

    /// <summary>Whether one of some operations was in progress between two times.</summary>
    public bool Happened(TimeSpan from, TimeSpan to, params Op[] ops) =>
        Operations.Any(one => one.Began <= to && one.Ended >= from && ops.Contains(one.Op));

    /// <summary>The runs and operations in the order of their beginnings, one on each line.</summary>
    public string Describe()
    {
        var lines = Runs.Select(run => (run.Began, run.Ended, Text: run.Describe()))
            .Concat(Operations.Select(one => (one.Began, one.Ended, Text: $"{one.Instruction}")))
            .Concat(Responses.Select(one => (Began: one.At, Ended: one.At, Text: $"request {one.Path}: {one.Response}")))
            .Concat(RowWrites.SelectMany(key => key).Select(one => (Began: one.At, Ended: one.At, Text: $"row {one.Row.Key}: #{one.Row.Head}")))
            .OrderBy(line => line.Began)
            .Select(line => $"{line.Began.TotalSeconds,8:F3} {line.Ended.TotalSeconds,8:F3}  {line.Text}");
        return string.Join('\n', lines.Concat(Parked.Select(one => $"parked at {one.Key}: {one.Call}: {one.Error}")));
    }
}
