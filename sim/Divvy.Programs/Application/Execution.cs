using System.Security.Claims;
using Divvy.Entities;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Application;

/// <summary>Executes a block once, and reports what it sees. It has the instructions that need no entity, so turns,
/// effects, requests and clients share it. It judges nothing.</summary>
internal sealed partial class Execution(ProgramHost host, RunStart start, RunTicket ticket, CancellationToken token)
{
    private readonly RunLog log = new();
    private readonly ThreadWatch threads = new();
    private OwnInstruction own = null!;
    private volatile bool hasEnded;
    private long endedAt;

    /// <summary>Executes an instruction that only some kinds of runs have. Returns its result, or null.</summary>
    public delegate Task<string?> OwnInstruction(string path, Instruction instruction);

    public long Id => ticket.Run;

    /// <summary>Its keyed call gets its key from the HTTP request that it runs for.</summary>
    public bool HasKeyOfRequest { get; set; }

    /// <summary>The run that has replied to its last call.</summary>
    public long LastCallee { get; private set; }

    public static async Task<Execution> BeginAsync(ProgramHost host, RunStart start, CancellationToken token)
    {
        var report = start with { Node = host.Node, IsOfFormerRelease = ProgramHost.IsFormerRelease, Now = host.Time.GetUtcNow() };
        var ticket = await host.Outside.BeginAsync(report);
        return new(host, start, ticket, token);
    }

    /// <summary>Returns the number of the run, or throws the block's exception.</summary>
    public async Task<long> RunAsync(OwnInstruction executeOwn)
    {
        own = executeOwn;
        string? error = null;
        try
        {
            await RunBlockAsync(start.Cause, BlockParser.Parse(start.Code), new(host.Client, start.Job.Tenant));
            return Id;
        }
        catch (Exception failure)
        {
            error = $"{failure.GetType().Name}: {failure.Message}";
            throw;
        }
        finally
        {
            await host.Outside.EndAsync(log.ToEnd(Id, error) with { ThreadFault = threads.Fault });
            endedAt = host.Time.GetTimestamp();
            hasEnded = true;
        }
    }

    public void Observe(Observation observation) => log.Add(observation);

    /// <summary>The argument of a message, timer or effect that this run stores.</summary>
    public Job WorkOf(string path, Instruction one) =>
        new(path, Id, Instruction.TextOf(one.Body)) { Tenant = start.Job.Tenant, LateBy = start.Job.LateBy };

    private async Task RunBlockAsync(string parent, IReadOnlyList<Instruction> block, Branch branch)
    {
        foreach (var (path, one) in Instruction.Unroll(parent, block))
            await ExecuteAsync(path, one, branch);
    }

    private Task ExecuteAsync(string path, Instruction one, Branch branch) => one.Op switch
    {
        >= Op.Call and <= Op.List => AskAsync(path, one, branch),
        Op.Do => RunBlockAsync(path, one.Body, branch),
        Op.Try => TryAsync(path, one, branch),
        Op.Compensate => CompensateAsync(path, one, branch),
        Op.If => IfAsync(path, one, branch),
        Op.Together => Task.WhenAll(Fork(path, one, branch)),
        Op.Race => RaceAsync(path, one, branch),
        Op.Parallel => ParallelAsync(path, one, branch),
        Op.Within => WithinAsync(path, one, branch),
        Op.Abandon => Task.FromResult(TryAsync(path, one, branch with { })),
        Op.As => RunBlockAsync(path, one.Body, branch with { Client = ClientOf(one.Name), Tenant = one.Name }),
        Op.Wait => Task.Delay(one.Duration, host.Time, token),
        Op.Flaky when ticket.EarlierRuns >= one.Number => Task.CompletedTask,
        Op.Throw or Op.Flaky => Task.FromException(new InvalidDataException($"thrown by #{Id}")),
        Op.Decline => Task.FromException(new DeclinedException(Id)),
        Op.OnResult or Op.OnFailure => Task.CompletedTask,
        _ => ExecuteOwnAsync(path, one, branch),
    };

    private EntityClient ClientOf(string tenant) => start.Role == Role.Client
        ? host.Client.For(new ClaimsPrincipal(new ClaimsIdentity([new("tenant", tenant)], "test")))
        : host.Client.For(new EntityCallContext { Tenant = tenant });

    private async Task ExecuteOwnAsync(string path, Instruction one, Branch branch)
    {
        if (await own(path, one) is not { } result)
            return;
        Observe(new(path, one.Op, one.Name, result));
        if (one.Op == Op.NewId)
            branch.Input += $" newid={result[..8]}";
        if (one.Op is Op.Value or Op.Time)
            branch.Input += $" {Instruction.WordOf(one.Op)}={result}";
    }

    /// <summary>Sends a request to an entity. The later calls of the branch depend on its result.</summary>
    private async Task AskAsync(string path, Instruction one, Branch branch)
    {
        var asked = new Observation(path, one.Op, one.Name, "") { Number = one.Number, Input = branch.Input };
        if (one.Op is Op.Call or Op.Keyed or Op.Peek)
            log.AddCall(path);
        try
        {
            var answered = await SendAsync(asked, one, branch);
            Observe(answered);
            branch.Input += $" {Instruction.WordOf(one.Op)}={answered.Result}";
        }
        catch (EntityException failure)
        {
            Observe(asked with { Result = failure.Message, Failure = $"{failure.Failure}", MayHaveRun = failure.MayHaveRun });
            throw;
        }
        catch (DeclinedException failure)
        {
            Observe(asked with { Result = failure.Message, Failure = nameof(Op.Decline), MayHaveRun = true });
            throw;
        }
        finally
        {
            // Code that outlasts its run continues on the thread pool.
            if (start.Role is not (Role.Client or Role.Effect) && !branch.IsOnPool && !hasEnded && !token.IsCancellationRequested)
                threads.Check();
        }
    }

    private async Task<Observation> SendAsync(Observation asked, Instruction one, Branch branch)
    {
        // Only turns have a context.
        if (one.Op == Op.Exists)
            return asked with { Result = $"{await new Target(host.Client, one.Name).ExistsAsync()}" };
        if (one.Op == Op.List)
            return asked with { Result = $"{await new Target(host.Client, one.Name).IsListedAsync(one.Number)}" };
        var target = new Target(branch.Client, one.Name);
        if (one.Op.IsRead())
        {
            var reading = await (one.Op == Op.Peek ? target.PeekAsync(branch.Input, one.Number) : target.ReadAsync(one.Number));
            return asked with { Result = $"{reading.View.Head}", View = reading.View };
        }

        var job = new Job(asked.Path, 0, Instruction.TextOf(one.Body))
        {
            Tenant = branch.Tenant,
            Input = branch.Input,
            LateBy = start.Job.LateBy ?? (hasEnded && start.Role != Role.Client ? host.Time.GetElapsedTime(endedAt) : null),
            Callers = start.Entity is "" ? [] : [.. start.Job.Callers, start.Entity],
        };
        var callee = await (one.Op == Op.Keyed && !HasKeyOfRequest ? target.CallAsync(job, $"{one.Number}") : target.CallAsync(job));
        LastCallee = callee;
        return asked with { Result = $"{callee}" };
    }

    /// <summary>Instructions that run one after the other. Concurrent ones each get a copy.</summary>
    private sealed record Branch(EntityClient Client, string? Tenant)
    {
        public string Input { get; set; } = "";

        /// <summary>Whether it has left the context of its run for the thread pool.</summary>
        public bool IsOnPool { get; init; }
    }
}
