using System.Text.Json;
using Divvy.Programs.Language;
using Divvy.Programs.Model;
using Divvy.Programs.Recording;

namespace Divvy.Simulation.Tests.Programs;

/// <summary>Writes a history by hand, one run a second. A turn that returns is committed, unless it is undone.</summary>
internal sealed class HistoryBuilder(Settings? settings = null, bool hasVirtualTime = true)
{
    private readonly List<Run> committed = [];
    private readonly History history = new(new(0, settings ?? new(), [])) { HasVirtualTime = hasVirtualTime };

    public TimeSpan Time { get; set; }

    public DateTimeOffset Now => DateTimeOffset.UnixEpoch + Time;

    /// <summary>The head that each entity's next turn finds.</summary>
    public Dictionary<string, long> Heads { get; } = [];

    /// <summary>What the next turns find besides.</summary>
    public EntityView View { get; set; } = new(0, 0, [], "0 items");

    /// <summary>Null: the table gets each entity's last state at once.</summary>
    public List<(TimeSpan, Row)>? Rows { get; set; }

    /// <summary>What is stored after all retentions.</summary>
    public List<ExportedValue> Residue { get; } = [];

    public long MemoryBytes { get; set; }

    public static Run Sees(Run run, object result, Func<Observation, Observation>? change = null)
    {
        var (path, one) = run.Block[0];
        var seen = new Observation(path, one.Op, one.Name, $"{result}") { Number = one.Number };
        run.End = run.End! with { Observations = [.. run.Observations, change?.Invoke(seen) ?? seen] };
        return run;
    }

    /// <summary>Has a run make the call that is one of its own instructions, and get the reply or the failure of that turn.</summary>
    public Run Calls(Run caller, int index = 0, bool fails = false)
    {
        var (path, one) = caller.OwnInstructions[index];
        var callee = Add(Role.Call, one.Name, new(path, 0, Instruction.TextOf(one.Body)), fails);
        return Gets(caller, callee);
    }

    /// <summary>Gives a run the reply or the failure of a turn, as a replay does. Returns that turn.</summary>
    public static Run Gets(Run caller, Run callee)
    {
        var end = caller.End!;
        var seen = new Observation(callee.Cause, Op.Call, callee.Entity, callee.HasReturned ? $"{callee.Id}" : callee.Error)
        {
            Failure = callee.HasReturned ? null : "MethodFailed",
            MayHaveRun = true,
            CallsBefore = end.Calls.Count + 1,
        };
        caller.End = end with { Observations = [.. end.Observations, seen], Calls = [.. end.Calls, callee.Cause] };
        return callee;
    }

    public Run Client(string code) => Add(Role.Client, "", new($"{history.Runs.Count}", 0, code));

    public Run Call(string entity, string code = "", bool fails = false) => Add(Role.Call, entity, new($"{history.Runs.Count}.0call", 0, code), fails);

    /// <summary>Runs what an instruction of another run has started.</summary>
    public Run Follow(Run parent, Role role, bool fails = false, int index = 0, Func<RunStart, RunStart>? change = null)
    {
        var (path, one) = parent.Block[index];
        var entity = role is Role.Call or Role.Message ? one.Name : parent.Entity;
        return Add(role, entity, new(path, role == Role.Call ? 0 : parent.Id, Instruction.TextOf(one.Body)), fails, change);
    }

    /// <summary>Both attempts of a turn's first message fail.</summary>
    public Run Exhaust(Run sender)
    {
        Follow(sender, Role.Message, fails: true);
        return Follow(sender, Role.Message, fails: true);
    }

    public void Undo(Run turn)
    {
        committed.Remove(turn);
        Heads[turn.Entity] = turn.Start.Found!.Head;
    }

    public void Park(Run run) => history.Parked = [.. history.Parked, new(run.Entity, $"Receive({JsonSerializer.Serialize(run.Job)})", "")];

    public void Perform(Op op) => history.Operations.Enqueue(new(new(op), Time, Time));

    public void Respond(int status, string body, bool isUnstored = false) =>
        history.Responses.Enqueue(("1", new(Op.Request, "ann", 1), new(status, body) { IsUnstored = isUnstored }, Time, Time));

    public void Project(string key, long head) => (Rows ??= []).Add((Time, new(key, 0, 0, head, IsDeleted: head == 0)));

    /// <summary>Lets time pass while the table holds a write. The runs of this history have a node without a name.</summary>
    public void Stall(string node, TimeSpan duration)
    {
        history.Stalls.Add(new(node, "Lasting", Time, Time + duration));
        Time += duration;
    }

    public List<string> FindProblems()
    {
        foreach (var key in history.Runs.Where(run => run.IsTurn).Select(run => run.Entity).Distinct().ToList())
            history.FinalReads[key] = Sees(Client($"read {key}"), "", seen => seen with { View = View with { Head = Heads.GetValueOrDefault(key) } });
        history.Values = [new("", JsonSerializer.SerializeToUtf8Bytes(committed.ToDictionary(run => run.Id, run => run.Start.Now)), "Witness")];
        var rows = Rows ?? [.. Heads.Select(head => (TimeSpan.Zero, new Row(head.Key, 0, 0, head.Value, false)))];
        history.RowWrites = rows.ToLookup(write => write.Item2.Key);
        history.Ended = Time;
        var evidence = ReferenceModel.Check(history);
        return [.. evidence.Findings.Concat(new ResidueRules(evidence).FindResidue(Residue, hasExpiredValues: false, MemoryBytes)).Select(finding => finding.Problem)];
    }

    /// <summary>An effect's identifier has the number of its turn and its place there.</summary>
    private static Guid IdOf(long turn, string path) => new((int)turn, (short)path[path.LastIndexOf('.') + 1], 0, new byte[8]);

    private Run Add(Role role, string entity, Job job, bool fails = false, Func<RunStart, RunStart>? change = null)
    {
        Time += TimeSpan.FromSeconds(1);
        var id = history.Runs.Count + 1;
        var isHandler = role is Role.Result or Role.Failure;
        var start = new RunStart(role, job, isHandler ? $"{job.Path}.{role}" : job.Path, isHandler ? "" : job.Code)
        {
            Entity = entity,
            Now = Now,
            DueAt = Now,
            Found = View with { Head = Heads.GetValueOrDefault(entity) },
            EffectId = IdOf(job.Parent, job.Path),
            Attempts = 2,
        };
        var run = new Run(id, change?.Invoke(start) ?? start, Time);
        var effects = run.Block.Where(one => one.Instruction.Op.IsEffect()).Select(one => new Observation(one.Path, Op.Effect, "", $"{IdOf(id, one.Path)}"));
        run.End = new(id, fails ? $"thrown by #{id}" : null, [.. effects]);
        history.Runs.Add(run);
        if (run.IsTurn && !fails)
        {
            committed.Add(run);
            Heads[entity] = run.Has(Op.Delete) ? 0 : id;
        }

        return run;
    }
}
