using Divvy.Core.Assignment;
using Divvy.Core.Identity;

namespace Divvy.Core.Hosting;

/// <summary>Records what a shard holds after a handler call has succeeded or failed.</summary>
internal sealed class HandlerOutcomes(
    HostMachineOptions options, SessionClock clock, HostEffects effects, DueQueue dues, ShardTenures tenures)
{
    /// <summary>Called with a shard that has been added, and the time. The shard no longer needs its parents.</summary>
    public required Action<HostedShard, long> Added { get; init; }

    /// <summary>Why the last shard could not be loaded, and when. Null if a shard was added since.</summary>
    public (string Error, long AtMs)? LoadProblem { get; set; }

    public void Apply(HostedShard shard, RunningHandler running, in HandlerResult result, long nowMs)
    {
        var kind = running.Call.Kind;
        switch (kind)
        {
            case HandlerKind.PrepareAdd when result.Succeeded:
                EndPrepare(shard, running, nowMs);
                break;
            case HandlerKind.Add when result.Succeeded:
                EndAdd(shard, running, nowMs);
                break;
            case HandlerKind.PrepareAdd or HandlerKind.Add:
                shard.MustDrop &= shard.Held != HeldState.Nothing;
                if (shard.Wants(kind) && !running.Cancelled)
                {
                    Fail(shard, result.Error, nowMs);
                }

                break;
            case HandlerKind.PassOn:
                shard.PassedOnAt = running.Call.Revision;
                shard.HandedOverUnder = result.HandedOver ? running.Call.Revision : Revision.None;
                break;
            case HandlerKind.PrepareDrop when !result.Succeeded && MayStay(shard):
                // The handler has not released the shard, so the shard is served as it is.
                Fail(shard, result.Error, nowMs);
                break;
            case HandlerKind.PrepareDrop:
                EndYield(shard, running, result, nowMs);
                break;
            default:
                EndDrop(shard, running, nowMs);
                break;
        }

        if (!result.Succeeded && !running.Cancelled)
        {
            effects.Warn(shard.Id, $"{kind} of shard {shard.Id} failed: {result.Error}");
        }
    }

    /// <summary>Handles the end of an abandoned call whose shard was yielded without it. Whatever the application now
    /// holds must be dropped.</summary>
    public static void ApplyForsaken(HostedShard shard, in HandlerResult result)
    {
        shard.Stuck = null;
        shard.IsForsaken = false;
        if (result.Succeeded && shard.Held == HeldState.Nothing)
        {
            shard.Held = HeldState.Prepared;
        }

        shard.MustDrop = shard.Held != HeldState.Nothing;
    }

    /// <summary>Counts a failure. An owner retries with backoff; a next owner reports that it could not prepare.
    /// </summary>
    public void Fail(HostedShard shard, string error, long nowMs)
    {
        shard.Error = error;
        shard.Failures++;
        shard.Acked = null;
        if (!shard.IsYielding)
        {
            LoadProblem = (error, nowMs);
        }

        if (shard.IsNext)
        {
            shard.PrepareFailedAt = shard.Role?.Revision ?? Revision.None;
            return;
        }

        shard.RetryAtMs = nowMs + ExponentialBackoff.Delay(shard.Failures, options.RetryFirstMs, options.RetryMaxMs);
        dues.Add(shard.RetryAtMs, DueKind.Shard, shard.Id, 0);
    }

    private void EndPrepare(HostedShard shard, RunningHandler running, long nowMs)
    {
        shard.Held = HeldState.Prepared;
        shard.Failures = 0;
        shard.PrepareFailedAt = Revision.None;
        if (shard.Wants(HandlerKind.PrepareAdd) && !shard.MustDrop)
        {
            effects.Journal(nowMs, shard.Id, running.Call.Generation, JournalEvent.Prepared);
        }
    }

    private void EndAdd(HostedShard shard, RunningHandler running, long nowMs)
    {
        shard.Held = HeldState.Added;
        shard.HeldIn = running.Call.Generation;
        shard.Failures = 0;
        shard.PrepareFailedAt = Revision.None;
        Added(shard, nowMs);
        LoadProblem = null;
        shard.MustDrop |= shard.Role?.Generation != running.Call.Generation;
    }

    private void EndYield(HostedShard shard, RunningHandler running, in HandlerResult result, long nowMs)
    {
        var hasHandedOver = result.Succeeded && result.HandedOver;
        shard.Held = HeldState.Yielded;
        shard.YieldedUnder = running.Call.Revision;
        shard.Failures = 0;
        shard.HandedOverUnder = hasHandedOver ? running.Call.Revision : Revision.None;
        tenures.Yield(shard, nowMs);
    }

    private void EndDrop(HostedShard shard, RunningHandler running, long nowMs)
    {
        shard.Held = HeldState.Nothing;
        shard.MustDrop = false;
        Inheritance.Forget(shard);
        if (!shard.DropJournaled)
        {
            effects.Journal(nowMs, shard.Id, running.Call.Generation, JournalEvent.Dropped);
        }

        if (shard.Role is { Role: ShardRole.None } role)
        {
            effects.Forget(shard.Id);
            effects.Ack(new HostAck(clock.Session, shard.Id, role.Revision, AckKind.Dropped, false, ""));
        }
    }

    /// <summary>An owner that fails to release a shard keeps serving it, unless the shard is closing or the owner has
    /// used up its attempts.</summary>
    private bool MayStay(HostedShard shard) =>
        shard.Opening is not null && !shard.MustDrop && shard.Kind != ShardRole.Closing
        && shard.Failures + 1 < options.YieldAttempts;
}
