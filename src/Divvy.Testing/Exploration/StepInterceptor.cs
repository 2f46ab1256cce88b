using System.Collections.Concurrent;
using Divvy.Client.Storage;
using Divvy.Entities;
using Divvy.Entities.Protocol;

namespace Divvy.Testing;

/// <summary>Injects the faults at the commits and effects of one instance. Once that has crashed, none of them starts
/// or returns. Thread-safe.</summary>
internal sealed class StepInterceptor(FaultyCluster cluster, TestInstance instance)
    : ICommitInterceptor, IStepInterceptor
{
    /// <summary>A handler that responds to a webhook without awaiting its commit gets this long to do so before a
    /// crash. Otherwise the crash would usually cut off that response, and the sender's retry would hide the mistake.
    /// </summary>
    private static readonly TimeSpan responseGrace = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<ChangeSet, Step> turns = [];
    private int committing;

    private RunLog Log => cluster.Log;

    public Task BeforeWorkAsync() => Log.AwaitsNewOwner ? cluster.Priority.WaitForRequestsAsync() : Task.CompletedTask;

    public void NoteWait(CancellationToken ended)
    {
        if (instance.IsDown || !cluster.Started.IsCompleted)
            return;
        cluster.Priority.LetWorkRun();
        _ = cluster.FinishWorkUntilAsync(ended);
    }

    public void NoteTurn(EntityTurn turn, bool hasFailed, ChangeSet changes)
    {
        if (turn is { Hosted: { } type, Method: { } method })
            turns[changes] = Steps.OfTurn(type.Class, method.DeclaredName, turn.Key) with { HasFailed = hasFailed };
    }

    public async Task<bool> CommitAsync(
        ShardClaim claim, WriteBatch batch, Func<ValueTask<bool>> commit, CancellationToken closed)
    {
        await HaltIfDownAsync(closed).ConfigureAwait(false);
        var found = batch.Writes.Select(StepOf).OfType<Step>().ToList();
        var steps = cluster.Started.IsCompleted ? found.ConvertAll(Log.Reach) : [];
        if (FaultOf(FaultKind.Move) is { } move)
            await cluster.TryMoveAsync(instance, claim.Namespace, batch.Changes[0].Key.Key, move).ConfigureAwait(false);
        if (FaultOf(FaultKind.CrashBefore) is { } before)
        {
            await cluster.LatestWebhook.WaitAsync(responseGrace, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Report("is about to commit");
            Crash(before);
        }

        var isStored = await SendUnlessDownAsync(claim, batch, commit).ConfigureAwait(false);
        if (isStored)
            Report("commits");
        if (FaultOf(FaultKind.CrashAfter) is { } after)
            Crash(after);
        await HaltIfDownAsync(closed).ConfigureAwait(false);
        return isStored;

        Fault? FaultOf(FaultKind kind) => steps.Find(one => one.Fault?.Kind == kind).Fault;

        void Report(string what)
        {
            foreach (var (step, _) in steps.Where(one => one.Step.Key is not "" || one.Fault is not null))
            {
                var text = step.Method is null ? what : $"runs, and {(step.HasFailed ? "fails" : what)}";
                Log.Add($"{step} {text}", step.Method);
            }
        }
    }

    public async Task<EntityReply> AttemptAsync(
        EffectRun run, Type effectClass, EffectMethod method, Func<Task<EntityReply>> invoke, CancellationToken closed)
    {
        await BeforeWorkAsync().ConfigureAwait(false);
        await HaltIfDownAsync(default).ConfigureAwait(false);
        if (!cluster.Started.IsCompleted)
            return await invoke().ConfigureAwait(false);
        await HaltIfLeavingAsync(run, closed).ConfigureAwait(false);
        var (step, fault) = Log.Reach(Steps.OfEffect(effectClass, method.DeclaredName, run));
        if (fault?.Kind == FaultKind.Outage)
            return TimeOut(run, step, fault);
        if (fault?.Kind == FaultKind.CrashBefore)
            Crash(fault);
        await HaltIfDownAsync(default).ConfigureAwait(false);

        Log.Add($"{step} runs as the effect {run.Id}", step.Method);
        var attempt = new FaultyAttempt(cluster, instance, step, Crash);
        var reply = await attempt.RunAsync(invoke).ConfigureAwait(false);
        if (fault?.Kind is FaultKind.Timeout or FaultKind.FinalTimeout && reply.IsDone)
            return TimeOut(run, step, fault);
        if (fault?.Kind == FaultKind.CrashAfter)
            Crash(fault);
        if (fault?.Kind == FaultKind.Move)
            await MoveAsync(run, fault).ConfigureAwait(false);
        await HaltIfDownAsync(default).ConfigureAwait(false);
        return reply;
    }

    private Step? StepOf(QueuedWrite write) =>
        turns.TryRemove(write.Changes, out var turn) ? turn : Steps.OfWrite(write.Changes);

    private async Task<bool> SendUnlessDownAsync(ShardClaim claim, WriteBatch batch, Func<ValueTask<bool>> commit)
    {
        Interlocked.Increment(ref committing);
        try
        {
            var isStored = !instance.IsDown && await commit().ConfigureAwait(false);
            if (isStored)
                cluster.Work.Apply(claim.Namespace, batch.Changes);
            return isStored;
        }
        finally
        {
            Interlocked.Decrement(ref committing);
        }
    }

    /// <summary>No move waits for an effect, so its outcome comes too late, and the next owner runs it again.</summary>
    private async Task MoveAsync(EffectRun run, Fault fault)
    {
        if (await cluster.TryMoveAsync(instance, run.Namespace, run.Entity.Key, fault).ConfigureAwait(false))
            await cluster.Cluster.WaitUntilServedAsync().ConfigureAwait(false);
    }

    /// <summary>Whether a former owner still starts an attempt is a race, so a replay could differ. A shard that admits
    /// no calls may also be coming back, or its move may be cancelled, so this waits to see which.</summary>
    private async Task HaltIfLeavingAsync(EffectRun run, CancellationToken closed)
    {
        await cluster.Cluster.Server.WaitAsync(() => IsUndecided() ? $"the shard of {run} does not move." : null)
            .ConfigureAwait(false);
        if (closed.IsCancellationRequested || instance.IsDown)
            await Task.Delay(Timeout.Infinite, CancellationToken.None).ConfigureAwait(false);

        bool IsUndecided() => !closed.IsCancellationRequested && !instance.IsDown
            && cluster.IsClosedAfterMove(instance, run.Namespace, run.Entity.Key);
    }

    private EntityReply TimeOut(EffectRun run, Step step, Fault fault)
    {
        Log.NoteInjected(fault);
        var reply = EntityReply.Failed(Outcome.TimedOut, "The test has timed out this attempt.");
        reply.IsFinal = fault.Kind != FaultKind.Timeout;
        if (reply.IsFinal && step.IsUnhandled)
            cluster.Work.ExpectParked(run.Id, step);
        return reply;
    }

    private void Crash(Fault fault) => cluster.Crash(instance, fault, () => Volatile.Read(ref committing) > 0);

    private Task HaltIfDownAsync(CancellationToken closed) =>
        instance.IsDown ? Task.Delay(Timeout.Infinite, closed) : Task.CompletedTask;
}
