using System.Text.RegularExpressions;
using Divvy.Programs.Findings;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>A history with its indexes, and what the model has concluded from it so far.</summary>
internal sealed partial class Evidence(History history)
{
    private readonly Dictionary<long, Run> runs = history.Runs.ToDictionary(run => run.Id);

    public History History { get; } = history;

    /// <summary>The turns of each entity, committed or not.</summary>
    public ILookup<string, Run> Turns { get; } = history.Runs.Where(run => run.IsTurn).ToLookup(run => run.Entity);

    /// <summary>The runs of each cause.</summary>
    public ILookup<string, Run> Causes { get; } = history.Runs.ToLookup(run => run.Cause);

    /// <summary>The records of the log, and what committed turns have stored, in that order.</summary>
    public Dictionary<string, Work> Work { get; } = [];

    public Dictionary<string, EntityModel> Entities { get; } = [];

    public List<Finding> Findings { get; } = [];

    public IEnumerable<(Run Run, Observation Seen)> Observations => History.Runs.SelectMany(run => run.Observations.Select(seen => (run, seen)));

    /// <summary>The runs of each turn or request, in their order.</summary>
    public List<List<Run>> Reruns => field ??=
    [
        .. History.Runs.Where(run => run.Role is not (Role.Client or Role.Effect))
            .GroupBy(run => (run.Job.Work, run.Cause, run.Job.Input), (_, same) => same.ToList()),
    ];

    /// <summary>The committed turns that a run's calls have caused, in this or another run of its cause.</summary>
    public IEnumerable<Run> ChangesOf(Run run) =>
        run.OwnInstructions.Where(one => one.Instruction.Op.IsCall()).SelectMany(one => Causes[one.Path]).Where(callee => callee.IsCommitted);

    /// <summary>Whether a run has changed another entity after it had got a result.</summary>
    public bool HasActedOn(Run run, Observation seen) => run.CallsAfter(seen).Any(path => HasChanged(run, path));

    /// <summary>Whether a run has made such a change in code that had to wait for the result.</summary>
    public bool HasReactedTo(Run run, Observation seen) => run.CallsAfter(seen).Any(path => Awaits(path, seen.Path) && HasChanged(run, path));

    public Run? Find(long id) => runs.GetValueOrDefault(id);

    /// <summary>The run that a call or a read has returned.</summary>
    public Run? Find(string id) => long.TryParse(id, out var number) ? Find(number) : null;

    public void Report(string check, string problem, Run run, string details = "") => Report(check, problem, run, details, [run]);

    /// <summary>Reports a problem that any of several runs can have caused.</summary>
    public void Report(string check, string problem, Run run, string details, IEnumerable<Run> involved)
    {
        var isOfFormerRelease = involved.Any(one => one.Start.IsOfFormerRelease);
        var entity = run.Entity is "" && run.Observations is [var first, ..] ? first.Name : run.Entity;
        Findings.Add(new(check, problem, entity, $"{run} {details}".TrimEnd()) { IsOfFormerRelease = isOfFormerRelease });
    }

    public void CollectWork()
    {
        var runsOfWork = History.Runs.ToLookup(run => run.Job.Work);
        var parked = History.Parked.ToLookup(one => WorkArgument().Match(one.Call).Groups[1].Value);
        foreach (var record in History.Records)
            Add(null, record.Job.Path, new(Op.Record, record.Key));
        foreach (var run in History.Runs.Where(run => run.IsCommitted))
        {
            foreach (var (path, one) in run.Block.Where(one => one.Instruction.Op.StoresWork()))
                Add(run, path, one);
        }

        void Add(Run? parent, string path, Instruction one)
        {
            var id = Job.WorkOf(path, parent?.Id ?? 0);
            Work[id] = new(History, parent, path, one)
            {
                Attempts = [.. runsOfWork[id].Where(run => !run.IsHandler)],
                Handlers = [.. runsOfWork[id].Where(run => run.IsHandler)],
                Parked = [.. parked[id]],
            };
        }
    }

    /// <summary>Whether an instruction follows another in one sequence, which awaits that one.</summary>
    private static bool Awaits(string later, string earlier)
    {
        var parts = earlier.Split('.');
        var shared = parts.Zip(later.Split('.')).TakeWhile(pair => pair.First == pair.Second).Count();
        return !IsOneOf(parts[shared - 1], Op.Together, Op.Race, Op.Parallel) && !parts[shared..].Any(part => IsOneOf(part, Op.Abandon));

        static bool IsOneOf(string part, params Op[] ops) => ops.Any(op => part.EndsWith(Instruction.WordOf(op), StringComparison.Ordinal));
    }

    private bool HasChanged(Run run, string path) =>
        run.Observations.Any(call => call.Path == path && call.Op.IsCall() && Find(call.Result) is { IsCommitted: true });

    [GeneratedRegex("\"work\":\"([^\"]+)\"", RegexOptions.IgnoreCase)]
    private static partial Regex WorkArgument();
}
