using Divvy.Core.Identity;

namespace Divvy.Core.Hosting;

/// <summary>Starts, cancels and times out the calls of the application's handler, one at a time for each shard.
/// </summary>
/// <remarks>A call that the shard's role no longer needs is cancelled, and still awaited. A call that loads a shard and
/// ignores its cancellation is abandoned (<see cref="HostedShard.Stuck"/>).</remarks>
internal sealed class HandlerScheduler(
    HostMachineOptions options,
    HostEffects effects,
    DueQueue dues,
    Inheritance inheritance,
    ShardTenures tenures,
    HandlerOutcomes outcomes)
{
    private readonly HandlerSlots slots = new(options);

    public HandlerDeadlines Deadlines { get; } = new(options, dues);

    public bool IsIdle => slots.Running == 0;

    public RunningHandler? Find(long operation) => slots.Find(operation)?.FindCall(operation);

    /// <summary>Queues the shard for a slot if it needs a call.</summary>
    public void EnqueueIfDue(HostedShard shard, long nowMs)
    {
        if (shard.NextCall(nowMs) is not null)
        {
            slots.Enqueue(shard);
        }
    }

    /// <summary>Starts queued calls while slots are free.</summary>
    public void StartQueued(long nowMs)
    {
        while (slots.TryNext(nowMs, out var shard, out var kind))
        {
            Start(shard, kind, nowMs);
        }
    }

    /// <summary>Cancels the shard's call if its role no longer needs it, and abandons one that ignores that.</summary>
    public void StopUnwanted(HostedShard shard, long nowMs)
    {
        if (shard.Running is { Cancelled: false } running && !shard.Wants(running.Call.Kind))
        {
            Cancel(running, nowMs);
        }

        AbandonIfStuck(shard, nowMs);
    }

    /// <summary>Applies the result of a call. Returns its shard, or null if the call is unknown.</summary>
    public HostedShard? Finish(long operation, in HandlerResult result, long nowMs)
    {
        if (slots.Find(operation) is not { } shard || shard.FindCall(operation) is not { } running)
        {
            return null;
        }

        slots.Finish(operation, heldSlot: !running.TimedOut);
        if (running != shard.Stuck)
        {
            shard.Running = null;
            outcomes.Apply(shard, running, result, nowMs);
        }
        else if (shard.IsForsaken)
        {
            HandlerOutcomes.ApplyForsaken(shard, result);
        }
        else
        {
            shard.Stuck = null;
            outcomes.Apply(shard, running, result, nowMs);
        }

        return shard;
    }

    /// <summary>Reports a call that has run for a whole timeout, and fails it the first time. Returns its shard, or
    /// null if the call has ended or got more time.</summary>
    public HostedShard? TimeOut(long operation, long nowMs)
    {
        if (slots.Find(operation) is not { } shard || shard.FindCall(operation) is not { } running
            || Deadlines.TryExtend(running, nowMs))
        {
            return null;
        }

        var kind = running.Call.Kind;
        var message = $"{kind} of shard {shard.Id} has not returned for {(nowMs - running.SinceMs) / 1000} s";
        effects.Warn(shard.Id, message);
        if (TryFreeSlot(running) && kind != HandlerKind.PrepareDrop)
        {
            var isWanted = !running.Cancelled && shard.Wants(kind);
            Cancel(running, nowMs);
            if (isWanted && kind != HandlerKind.Drop)
            {
                outcomes.Fail(shard, message, nowMs);
            }
        }

        dues.Add(nowMs + options.HandlerTimeoutMs, DueKind.Handler, shard.Id, operation);
        return shard;
    }

    private void Start(HostedShard shard, HandlerKind kind, long nowMs)
    {
        if (kind == HandlerKind.Drop)
        {
            tenures.End(shard);
        }
        else
        {
            tenures.Begin(shard);
        }

        var about = shard.Role ?? shard.Heard
            ?? throw new InvalidOperationException($"{kind} of {shard.Id} without a role");
        var handOver = kind switch
        {
            HandlerKind.Add when shard.Held == HeldState.Yielded => shard.YieldedUnder,
            HandlerKind.Add => about.HandedOverAt,
            HandlerKind.PassOn => shard.StateToPassOn,
            _ => Revision.None,
        };
        var givesAway = kind is HandlerKind.PrepareDrop or HandlerKind.PassOn;
        var to = givesAway ? about.Next : null;
        var address = givesAway ? about.NextAddress : null;
        var call = new HandlerCall(
            slots.Start(shard), kind, shard.Id, shard.Tenure, about.Revision, about.Generation, about.Range, handOver,
            to, address, shard.Failures + 1, about.Reason)
        {
            Parents = kind == HandlerKind.Add ? inheritance.LeftFor(shard) : [],
        };
        var isActivation = kind == HandlerKind.Add && shard.Kind == ShardRole.Activating;
        shard.Running = new RunningHandler(call, nowMs) { IsActivation = isActivation };
        Deadlines.Arm(shard.Running);
        effects.Call(call);
    }

    private void Cancel(RunningHandler running, long nowMs)
    {
        if (!running.Cancelled)
        {
            running.Cancel(nowMs);
            effects.CancelOperation(running.Call.Operation);
            dues.Add(nowMs + options.AbandonAfterMs, DueKind.Shard, running.Call.Shard, 0);
        }
    }

    private void AbandonIfStuck(HostedShard shard, long nowMs)
    {
        if (shard.Running is not { Cancelled: true, Call.Kind: HandlerKind.PrepareAdd or HandlerKind.Add } running
            || nowMs < running.CancelledAtMs + options.AbandonAfterMs)
        {
            return;
        }

        TryFreeSlot(running);
        shard.Stuck = running;
        shard.Running = null;
        shard.Error = $"{running.Call.Kind} of shard {shard.Id} does not return although it was cancelled";
        outcomes.LoadProblem = (shard.Error, nowMs);
    }

    /// <summary>Lets other shards use the slot of a call that is still running. Returns false if they can already.
    /// </summary>
    private bool TryFreeSlot(RunningHandler running)
    {
        if (running.TimedOut)
        {
            return false;
        }

        running.TimedOut = true;
        slots.GiveUpSlot();
        return true;
    }
}
