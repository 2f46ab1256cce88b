using System.Collections.Concurrent;
using Divvy.Programs.Findings;
using Divvy.Programs.Language;
using Divvy.Programs.Model;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Running;

/// <summary>Runs one script on a cluster, simulated or real, and has the model check what has happened.</summary>
public sealed class ScriptRunner
{
    /// <summary>How often a client sends what has an idempotency key.</summary>
    private const int Repeats = 3;

    /// <summary>One retention can begin when another has passed, as that of an expired entity's last change does.</summary>
    private const int MaxRetentions = 5;

    private static readonly TimeSpan repeatAfter = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan hedgeAfter = TimeSpan.FromMilliseconds(2);

    /// <summary>How long a script may continue after its last step. Every generated program ends, but a hundred messages to one
    /// receiver can each wait for the retries of those before it.</summary>
    private static readonly TimeSpan limit = TimeSpan.FromMinutes(45);

    /// <summary>Owners look for what has expired every ten seconds.</summary>
    private static readonly TimeSpan sweepTime = TimeSpan.FromSeconds(12);

    private readonly ICluster cluster;
    private readonly Outside outside;
    private readonly History history;
    private readonly Administrator administrator;
    private readonly Settlement settlement;
    private readonly ConcurrentQueue<Job> batches = [];
    private readonly List<Finding> findingsBeforeDrops = [];

    /// <param name="cluster">The cluster, which must be serving.</param>
    /// <param name="outside">What its nodes report to.</param>
    /// <param name="script">The script.</param>
    /// <param name="round">Tells the script from the earlier ones on a real cluster.</param>
    public ScriptRunner(ICluster cluster, Outside outside, Script script, int round = 0)
    {
        this.cluster = cluster;
        this.outside = outside;
        history = new(script, round == 0 ? "" : $"{round}/") { HasVirtualTime = cluster is ISimulatedCluster };
        administrator = new(cluster, outside, history);
        settlement = new(cluster, outside, history, administrator);
    }

    /// <summary>Returns a verdict without the findings that follow from a quarantine of some keys.</summary>
    public static Verdict AllowQuarantine(Verdict verdict, IEnumerable<string> keys) =>
        verdict.Without(finding => keys.Contains(finding.Entity) && Allowances.MayFollowFromQuarantine(finding));

    public async Task<Verdict> RunAsync()
    {
        outside.Clear();
        cluster.Moved += NoteMove;
        var running = RunAndCheckAsync();
        try
        {
            var lastStep = TimeSpan.FromMilliseconds(history.Script.Steps.Select(step => step.AtMs).DefaultIfEmpty().Max());
            return ReferenceModel.VerdictOf(await running.WaitAsync(lastStep + limit, outside.Time));
        }
        catch (TimeoutException timeout)
        {
            outside.CopyTo(history);
            var last = history.Runs.FindLast(run => run.Role != Role.Client);
            Finding finding = timeout switch
            {
                StuckException stuck => new("liveness", stuck.Problem, stuck.Entity, stuck.Message),
                _ when running.IsCompleted => new("liveness", "the nodes do not recover", "", timeout.Message),
                _ => new("liveness", "the script does not end", last?.Entity ?? "", $"its last run is {last} in {{ {last?.Start.Code} }}"),
            };
            return new(history, [finding], []) { IsCutShort = true };
        }
        finally
        {
            cluster.Moved -= NoteMove;
        }
    }

    /// <summary>Tells the model of a fault or command that is not in the script, such as the restart for an upgrade.</summary>
    public async Task PerformAsync(Op op, Func<Task> operation)
    {
        var began = outside.Now;
        await operation();
        history.Operations.Enqueue(new(new(op), began, outside.Now));
    }

    private void NoteMove() => history.Operations.Enqueue(new(new(Op.Move), outside.Now, outside.Now));

    private async Task<Evidence> RunAndCheckAsync()
    {
        await RunStepsAsync();
        var evidence = await CheckAndDropAsync();
        if (cluster is ISimulatedCluster simulated)
            evidence = await CheckResidueAsync(simulated, evidence);
        else
            await settlement.VisitEntitiesAsync(Op.Erase);
        // A drop can hide what an earlier check has found.
        evidence.Findings.AddRange([.. findingsBeforeDrops.Except(evidence.Findings)]);
        return evidence;
    }

    /// <summary>Dropping work runs its failure handler, which can leave more parked work.</summary>
    private async Task<Evidence> CheckAndDropAsync()
    {
        while (true)
        {
            var evidence = await settlement.CheckAsync();
            findingsBeforeDrops.AddRange(evidence.Findings);
            await administrator.PerformAsync(new(Op.Drop));
            var runsHandlers = evidence.Work.Values.Any(work => work is { Parked.Count: > 0, Handlers.Count: 0 } && work.Instruction.Has(Op.OnFailure));
            if (!runsHandlers)
                return evidence;
        }
    }

    private async Task RunStepsAsync()
    {
        List<Task> running = [];
        foreach (var (index, step) in history.Script.Steps.Index())
        {
            if (step.Instruction.Op != Op.Later)
            {
                running.Add(RunStepAsync(index + 1, step));
                continue;
            }

            await Task.WhenAll(running);
            await RecoverAsync();
            await settlement.CheckAsync();
            administrator.PassRetentions();
        }

        await Task.WhenAll(running);
        await RecoverAsync();
    }

    /// <summary>A reader delivers its batch again until it knows that it is stored.</summary>
    private async Task RecoverAsync()
    {
        await administrator.RecoverAsync();
        await Task.WhenAll(batches.Select(batch => cluster.RunAsync(0, batch)));
        batches.Clear();
    }

    private async Task RunStepAsync(int number, Step step)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(step.AtMs), outside.Time);
        var path = $"{history.Prefix}{number}";
        await Task.WhenAll(step.Instruction.Repetitions().Select((one, index) => Grammar.Programs.Contains(one.Op)
            ? RunProgramAsync(step.Instruction.Times == 1 ? path : $"{path}-{index}", one, node: step.AtMs + index)
            : administrator.PerformAsync(one)));
    }

    private async Task RunProgramAsync(string path, Instruction one, int node)
    {
        var body = new Job($"{path}.0{Instruction.WordOf(one.Op)}", 0, Instruction.TextOf(one.Body));
        if (one.Op == Op.Record)
        {
            outside.Append(new(one.Name, body));
            return;
        }

        if (one.Op == Op.Batch)
            batches.Enqueue(new(path, 0, $"{one}"));
        // A repeat goes to the next node, whether the attempt before it has ended or not.
        var repeats = one.Op is Op.Keyed or Op.Request or Op.Batch ? Repeats : 1;
        await Task.WhenAll(Enumerable.Range(0, repeats).Select(async repeat =>
        {
            await Task.Delay((SingleCallRequests.IsHedged(one) ? hedgeAfter : repeatAfter) * repeat * repeat * repeat, outside.Time);
            if (SingleCallRequests.Includes(one) && cluster is ISimulatedCluster simulated)
            {
                await RequestSingleCallAsync(simulated, path, one, node, repeat);
                return;
            }

            if (one.Op != Op.Request)
            {
                await cluster.RunAsync(node + repeat, new(path, 0, $"{one}"));
                return;
            }

            var sent = outside.Now;
            var response = await cluster.RequestAsync(node + repeat, one.Name, $"{one.Number}", body);
            history.Responses.Enqueue((body.Path, one, response, sent, outside.Now));
        }));
    }

    /// <summary>The failures of its call are those of a client's keyed call, which the model checks by themselves.</summary>
    private async Task RequestSingleCallAsync(ISimulatedCluster simulated, string path, Instruction one, int node, int attempt)
    {
        var sent = outside.Now;
        var isAtEntity = SingleCallRequests.IsAtEntity(one, attempt);
        history.SingleCalls.Enqueue((path, isAtEntity, sent));
        var response = await simulated.RequestSingleCallAsync(node + attempt, one.Name, SingleCallRequests.KeyOf(one), new(path, 0, $"{one}"), isAtEntity);
        if (response.Status == 200)
            history.Responses.Enqueue((path, one, response, sent, outside.Now));
    }

    private async Task<Evidence> CheckResidueAsync(ISimulatedCluster simulated, Evidence evidence)
    {
        var activity = outside.LastActivity;
        List<Finding> before = [];
        List<Finding> residue = [];
        for (var passed = 0; passed < MaxRetentions; passed++)
        {
            administrator.PassRetentions();
            await Task.Delay(sweepTime, outside.Time);
            // Something has run after all, so the model must see it.
            if (activity != outside.LastActivity)
                return await settlement.CheckAsync();
            before = residue;
            var values = await administrator.ExportAsync();
            residue = new ResidueRules(evidence).FindResidue(values, await simulated.HasExpiredValuesAsync(), simulated.EntityBytes);
            if (residue.Count == 0)
                break;
        }

        // What is new in the last export has not had its retention yet.
        evidence.Findings.AddRange(residue.Intersect(before));
        return evidence;
    }
}
