using Divvy.Entities;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;
using Microsoft.AspNetCore.Mvc;

namespace Divvy.Programs.Application;

/// <summary>An entity whose methods execute the block that they are given.</summary>
/// <remarks>A method cannot know whether its turn will be stored. So each turn reports the run that has written the
/// state before it, and writes its own number there. The final state then leads back through exactly the committed
/// turns. A turn whose number may vanish from the state also sends it to a <see cref="Witness"/>.</remarks>
public abstract partial class Interpreter(ProgramHost host) : Entity<InterpreterState, string>
{
    private static readonly string[] handlers = [Instruction.WordOf(Op.OnResult), Instruction.WordOf(Op.OnFailure)];

    private bool isActivated;

    [Throws<DeclinedException>]
    public Task<long> Call(Job job, [FromServices] TurnScope scope, CancellationToken token) =>
        RunAsync(new(Role.Call, job, job.Path, job.Code) { Leak = scope.Enter() }, token);

    [Throws<DeclinedException>]
    public Task Receive(Job job, CancellationToken token) => RunAsync(new(Role.Message, job, job.Path, job.Code), token);

    [Throws<DeclinedException>]
    public Task Fire(Job job, CancellationToken token)
    {
        // After the clock was set back, two occurrences can have the same due time.
        var cause = job.Until is null ? job.Path : $"{job.Path}@{DueAt?.UtcDateTime:MMddHHmmssfff}-{$"{TurnId:N}"[..4]}";
        var code = DueAt > job.Until || DueAt < job.Since ? $"{new Instruction(Op.Disarm, job.Timer!)}" : job.Code;
        return RunAsync(new(Role.Timer, job, cause, code), token);
    }

    [Throws<DeclinedException>]
    public Task Succeeded(Guid effect, Job job, CancellationToken token) =>
        RunAsync(HandlerOf(Role.Result, Op.OnResult, job) with { EffectId = effect }, token);

    [Throws<DeclinedException>]
    public Task Failed(FinalFailure failure, Job job, CancellationToken token)
    {
        var start = HandlerOf(Role.Failure, Op.OnFailure, job) with
        {
            EffectId = failure.EffectId,
            Attempts = failure.Attempts,
            IsCancelled = failure.IsCancelled,
            IsDeclined = failure.As<DeclinedException>() is not null,
            MayHaveRun = failure.MayHaveRun,
        };
        return RunAsync(start, token);
    }

    [ReadOnly]
    public async Task<Reading> Read(int padding) => new(View() with { Items = await ScanAsync() }, new('.', padding));

#if !FORMER_RELEASE
    /// <summary>Has a result while the state is that of a later turn.</summary>
    [Awaitable]
    public async Task<Reading?> Later(long head) => State.Head > head ? await Read(padding: 0) : null;
#endif

    /// <summary>Changes nothing, like a <c>TryTake</c> that finds no stock. The input only makes the call depend on earlier results.</summary>
    public Task<Reading> Peek(string input, int padding) => Read(padding);

    public void Erase() => DeleteEntity();

    protected override Task OnActivatedAsync(CancellationToken cancellationToken)
    {
        isActivated = true;
        return base.OnActivatedAsync(cancellationToken);
    }

    private RunStart HandlerOf(Role role, Op handler, Job job)
    {
        var block = BlockParser.Parse(job.Code).First(one => one.Op == handler).Body;
        // A handler is not told which occurrence of a timer has failed.
        var occurrence = job.Until is null ? "" : $"@{TurnId:N}"[..9];
        return new(role, job, $"{job.Path}{occurrence}.{Instruction.WordOf(handler)}", Instruction.TextOf(block));
    }

    private EntityView View() => new(State.Head, State.Value, [.. GetTimers().Select(timer => timer.Name)]);

    private string? FindLeak(RunStart start)
    {
        if (HandledEffectId.GetValueOrDefault() != start.EffectId)
            return "is told of another effect than its own";
        if (ProgramHost.Ambient.Value is not null)
            return "sees an ambient value of its caller";
        return isActivated ? null : "runs on an object that was not activated";
    }

    private async Task<long> RunAsync(RunStart start, CancellationToken token)
    {
        start = start with { Entity = Key, DueAt = DueAt, Tenant = CallContext.Tenant, Found = View(), Leak = start.Leak ?? FindLeak(start) };
        var execution = await Execution.BeginAsync(host, start, token);
        // After a deletion, neither a handler nor its message to the same entity changes the state.
        var mayVanish = Expiring.Has(Key) || handlers.Any(word => start.Cause.Contains(word, StringComparison.Ordinal));
        // Nor does the retry of an occurrence that was half done.
        mayVanish |= start.Role == Role.Timer && BlockParser.Parse(start.Code).SelectMany(one => one.FlattenOwn()).Any(one => one.Op.IsCall());
        State.Head = execution.Id;
        await execution.RunAsync((path, one) =>
        {
            mayVanish |= one.Op is Op.Clear or Op.Delete;
            return ExecuteAsync(execution, path, one, start.Role == Role.Timer ? start.Job.Timer : null);
        });
        // In a class that expires, a new state must always mean a deletion.
        if (Expiring.Has(Key))
            State.Head = execution.Id;
        if (mayVanish)
            Send<Witness>(Key).Note(execution.Id);
        return execution.Id;
    }
}
