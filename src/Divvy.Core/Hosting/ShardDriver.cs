using Divvy.Core.Assignment;
using Divvy.Core.Identity;

namespace Divvy.Core.Hosting;

/// <summary>Drives each shard from what is held to what its role wants, one handler call at a time, and says
/// so.</summary>
/// <remarks>
/// Level-triggered like the roles: <see cref="Advance"/> looks at the shard and does what is due, however it came
/// there. A role that comes while a handler runs is noted and looked at when the handler ends, so the latest one wins.
/// A call that the new role has no use for has its token cancelled, and is still waited for; one that loads or adds and
/// does not end soon after that is left behind (<see cref="HostedShard.Stuck"/>).
/// </remarks>
internal sealed class ShardDriver
{
    private readonly HostMachineOptions options;
    private readonly SessionClock clock;
    private readonly HostEffects effects;
    private readonly DueQueue dues;
    private readonly HandlerSlots slots;
    private readonly ShardAnswers answers;
    private readonly Inheritance inheritance;
    private readonly SortedDictionary<ShardId, HostedShard> shards = [];
    private readonly SortedSet<ShardId> changed = [];
    private long lastTenure;

    public ShardDriver(HostMachineOptions options, SessionClock clock, HostEffects effects, DueQueue dues)
    {
        (this.options, this.clock, this.effects, this.dues) = (options, clock, effects, dues);
        slots = new HandlerSlots(options);
        answers = new ShardAnswers(options, clock, effects, dues, Find);
        inheritance = new Inheritance(Find);
        Deadlines = new HandlerDeadlines(options, dues);
    }

    /// <summary>The host leaves: a shard that it cannot hand over is not to stay.</summary>
    public bool IsLeaving
    {
        get => answers.IsLeaving;
        set => answers.IsLeaving = value;
    }

    public HandlerDeadlines Deadlines { get; }

    public IEnumerable<HostedShard> Shards => shards.Values;

    /// <summary>Why the last shard could not be loaded, and when that was; null: none has failed since one
    /// was.</summary>
    public (string Error, long AtMs)? LoadProblem { get; private set; }

    /// <summary>Over the roles in force (R12).</summary>
    public ulong Digest { get; private set; }

    /// <summary>Nothing runs and nothing is held.</summary>
    public bool IsEmpty => slots.Running == 0
        && shards.Values.All(shard => shard.IsEmpty && shard.Gate.InFlight == 0);

    public HostedShard? Find(ShardId shard) => shards.GetValueOrDefault(shard);

    public RunningHandler? FindCall(long operation) => slots.Find(operation)?.FindCall(operation);

    public HostedShard GetOrAdd(ShardId id)
    {
        if (!shards.TryGetValue(id, out var shard))
        {
            shards[id] = shard = new HostedShard(id);
        }

        return shard;
    }

    /// <summary>Shards whose requests want another look.</summary>
    public ShardId[] TakeChanged()
    {
        if (this.changed.Count == 0)
        {
            return [];
        }

        var changed = this.changed.ToArray();
        this.changed.Clear();
        return changed;
    }

    /// <summary>A role that is not older than what the shard has seen.</summary>
    public void SetRole(HostedShard shard, RoleAssignment role, long nowMs)
    {
        var former = shard.Role;
        Replace(shard, role);
        shard.Heard = role;
        shard.Acked = null;
        if (role.Role == ShardRole.None && !shard.IsSucceeded)
        {
            effects.Forget(shard.Id);
        }

        if (!role.Inherits || !shard.IsOwner)
        {
            Release(shard, nowMs, isLost: !shard.IsOwner && !shard.IsYielding);
        }

        if (former?.Revision != role.Revision)
        {
            ForwardFrom(shard, former, nowMs);
            if (former?.Role != role.Role)
            {
                shard.Failures = 0;
                shard.RetryAtMs = nowMs;
            }

            if (shard.IsYielding && former?.Role != role.Role)
            {
                shard.YieldWarnAtMs = nowMs + options.HandlerTimeoutMs;
                dues.Add(shard.YieldWarnAtMs, DueKind.Shard, shard.Id, 0);
            }
        }

        if (former is not null && former.Generation != role.Generation
            && shard.Held is (HeldState.Added or HeldState.Yielded) && !shard.IsAsItWas)
        {
            // Somebody else may have owned the shard in between: what is held is of another time and goes first.
            shard.MustDrop = true;
        }

        if (!(shard.IsOwner || shard.IsYielding) || shard.Opening?.Generation != role.Generation)
        {
            LoseOwnership(shard, JournalEvent.Dropped, nowMs, nowMs);
        }

        Advance(shard, nowMs);
    }

    /// <summary>The session's time ran out, or the session ended: no role counts any more.</summary>
    public void Fence(HostedShard shard, JournalEvent happened, long atMs, long nowMs)
    {
        if (shard.Kind == ShardRole.Yielding)
        {
            // A session's end stops serving, not relaying (R17).
            ForwardFrom(shard, shard.Role, nowMs);
        }

        Replace(shard, null);
        Release(shard, nowMs);
        Inheritance.Forget(shard);
        LoseOwnership(shard, happened, atMs, nowMs);
        shard.MustDrop |= !shard.IsEmpty;
        EndTenure(shard);
        Advance(shard, nowMs);
    }

    /// <summary>A role came whose shard takes the place of others: they are let go, with whatever role.</summary>
    public void Succeed(RoleAssignment role, long nowMs)
    {
        foreach (var parent in inheritance.Begin(role))
        {
            Advance(parent, nowMs);
        }
    }

    /// <summary>The last request left a shard. Those that it is merged with may have waited for it.</summary>
    public void RequestsLeft(HostedShard shard, long nowMs)
    {
        Advance(shard, nowMs);
        foreach (var other in shard.MergedWith)
        {
            Advance(other, nowMs);
        }
    }

    /// <summary>Does what is due for one shard.</summary>
    public void Advance(HostedShard shard, long nowMs)
    {
        changed.Add(shard.Id);
        shard.WaitsForParents = shard is { IsOwner: true, Held: not HeldState.Added, Role: { Inherits: true } heir }
            && !answers.ParentsDropped(heir);
        if (shard.Running is { Cancelled: false } running && !shard.Wants(running.Call.Kind))
        {
            Cancel(running, nowMs);
        }

        Abandon(shard, nowMs);

        UpdateGate(shard, nowMs);
        Acknowledge(shard, nowMs);
        WarnOfSlowYield(shard, nowMs);
        if (shard.NextCall(nowMs) is not null)
        {
            slots.Enqueue(shard);
        }
    }

    /// <summary>Starts calls while slots are free.</summary>
    public void StartCalls(long nowMs)
    {
        while (slots.TryNext(nowMs, out var shard, out var kind))
        {
            Start(shard, kind, nowMs);
        }
    }

    public bool Finished(long operation, in HandlerResult result, long nowMs)
    {
        if (slots.Find(operation) is not { } shard || shard.FindCall(operation) is not { } running)
        {
            return false;
        }

        slots.Finish(operation, heldSlot: !running.TimedOut);
        if (running != shard.Stuck)
        {
            shard.Running = null;
            Apply(shard, running, result, nowMs);
        }
        else if (shard.IsForsaken)
        {
            EndForsaken(shard, result);
        }
        else
        {
            shard.Stuck = null;
            Apply(shard, running, result, nowMs);
        }

        Advance(shard, nowMs);
        return true;
    }

    /// <summary>A call ran for a whole timeout, perhaps not the first.</summary>
    public void HandlerOverdue(long operation, long nowMs)
    {
        if (slots.Find(operation) is not { } shard || shard.FindCall(operation) is not { } running
            || Deadlines.TryExtend(running, nowMs))
        {
            return;
        }

        var kind = running.Call.Kind;
        var message = $"{kind} of shard {shard.Id} has not returned for {(nowMs - running.SinceMs) / 1000} s";
        effects.Warn(shard.Id, message);
        if (!running.TimedOut)
        {
            running.TimedOut = true;
            slots.GiveUpSlot();
            if (kind != HandlerKind.PrepareDrop)
            {
                var wanted = !running.Cancelled && shard.Wants(kind);
                Cancel(running, nowMs);
                if (wanted && kind != HandlerKind.Drop)
                {
                    Fail(shard, message, nowMs);
                }
            }
        }

        dues.Add(nowMs + options.HandlerTimeoutMs, DueKind.Handler, shard.Id, operation);
        Advance(shard, nowMs);
    }

    /// <summary>Forgets shards that say nothing a full set up to this revision does not say; which.</summary>
    public List<ShardId> Sweep(Revision floor, long nowMs)
    {
        var forgotten = new List<ShardId>();
        foreach (var shard in shards.Values.ToArray())
        {
            if (shard.Kind == ShardRole.None && shard.Highest <= floor && shard.IsEmpty && !shard.IsForwarding(nowMs)
                && shard.Gate.InFlight == 0)
            {
                shards.Remove(shard.Id);
                forgotten.Add(shard.Id);
            }
        }

        return forgotten;
    }

    /// <summary>Looks again at children that wait for their parents to go.</summary>
    public void WakeChildren(long nowMs)
    {
        foreach (var child in answers.TakeWaiting())
        {
            if (Find(child) is { } shard)
            {
                Advance(shard, nowMs);
            }
        }
    }

    private void Replace(HostedShard shard, RoleAssignment? role)
    {
        unchecked
        {
            Digest -= shard.Role is { } old ? RoleDigest.Of(old.Shard, old.Role, old.Revision) : 0;
            Digest += role is not null ? RoleDigest.Of(role.Shard, role.Role, role.Revision) : 0;
        }

        shard.Role = role;
        shard.Highest = role is not null && role.Revision > shard.Highest ? role.Revision : shard.Highest;
    }

    /// <summary>After the flip requests are sent on for a while; any other role ends that (R16, R17).</summary>
    private void ForwardFrom(HostedShard shard, RoleAssignment? former, long nowMs)
    {
        if (shard.Role is { Role: not ShardRole.None } role && role != former)
        {
            shard.ForwardTo = null;
            return;
        }

        var wasOwner = former?.Role is ShardRole.Yielding or ShardRole.Active;
        if (wasOwner)
        {
            shard.ForwardUntilMs = nowMs + options.ForwardForMs;
        }

        if (wasOwner || shard.IsForwarding(nowMs))
        {
            var target = shard.Role is { Role: ShardRole.None, Next: not null } none ? none : former;
            shard.ForwardTo = target?.Next ?? shard.ForwardTo;
            shard.ForwardAddress = target?.NextAddress ?? shard.ForwardAddress;
        }
    }

    private void LoseOwnership(HostedShard shard, JournalEvent happened, long atMs, long nowMs)
    {
        shard.Gate.Close();
        if (shard.Opening is not { } opening)
        {
            return;
        }

        shard.Opening = null;
        opening.End();
        EndTenure(shard);
        effects.Journal(atMs, shard.Id, opening.Generation, happened);
        shard.DropJournaled = happened == JournalEvent.Dropped;
        shard.MustDrop = true;
        shard.DropForcedAtMs = nowMs + options.DropGraceMs;
        dues.Add(shard.DropForcedAtMs, DueKind.Shard, shard.Id, 0);
    }

    /// <summary>The shard no longer needs its parents. If it is lost, their requests must not respond.</summary>
    private void Release(HostedShard heir, long nowMs, bool isLost = false)
    {
        foreach (var parent in inheritance.Release(heir))
        {
            if (isLost)
            {
                LoseOwnership(parent, JournalEvent.Dropped, nowMs, nowMs);
            }

            Advance(parent, nowMs);
        }
    }

    private void EndTenure(HostedShard shard)
    {
        if (!shard.TenureOver)
        {
            shard.TenureOver = true;
            effects.EndTenure(shard.Tenure);
        }
    }

    private void UpdateGate(HostedShard shard, long nowMs)
    {
        if (shard.Role is not { Role: ShardRole.Active } role || shard.Held != HeldState.Added
            || shard.Running is not null || shard.MustDrop || shard.IsSucceeded)
        {
            shard.Gate.Close();
            return;
        }

        if (shard.Opening is null)
        {
            shard.Opening = new GateOpening(role.Generation, role.Revision, shard.Tenure, clock.Deadline);
            effects.Journal(nowMs, shard.Id, role.Generation, JournalEvent.Activated);
        }

        shard.Gate.Open(shard.Opening);
    }

    private void Acknowledge(HostedShard shard, long nowMs)
    {
        if (answers.DueFor(shard) is not { } kind)
        {
            return;
        }

        if (kind == AckKind.Yielded && shard.Stuck is not null)
        {
            // What the call still does is nobody's: it was told, and everything it holds is dropped when it ends.
            shard.IsForsaken = true;
            EndTenure(shard);
        }

        answers.Say(shard, kind, nowMs);
    }

    private void WarnOfSlowYield(HostedShard shard, long nowMs)
    {
        if (!shard.IsYielding || shard.Gate.InFlight == 0 || nowMs < shard.YieldWarnAtMs)
        {
            return;
        }

        shard.YieldWarnAtMs = nowMs + options.HandlerTimeoutMs;
        dues.Add(shard.YieldWarnAtMs, DueKind.Shard, shard.Id, 0);
        effects.Warn(shard.Id, $"shard {shard.Id} cannot yield: {shard.Gate.InFlight} requests are still in flight");
    }

    private void Start(HostedShard shard, HandlerKind kind, long nowMs)
    {
        if (kind == HandlerKind.Drop)
        {
            EndTenure(shard);
        }
        else if (shard.TenureOver)
        {
            shard.Tenure = ++lastTenure;
            shard.TenureOver = false;
            shard.DropJournaled = false;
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

    private void Apply(HostedShard shard, RunningHandler running, in HandlerResult result, long nowMs)
    {
        var kind = running.Call.Kind;
        switch (kind)
        {
            case HandlerKind.PrepareAdd or HandlerKind.Add when result.Succeeded:
                shard.Held = kind == HandlerKind.Add ? HeldState.Added : HeldState.Prepared;
                shard.HeldIn = kind == HandlerKind.Add ? running.Call.Generation : shard.HeldIn;
                shard.Failures = 0;
                shard.PrepareFailedAt = Revision.None;
                if (kind == HandlerKind.Add)
                {
                    Release(shard, nowMs);
                }

                LoadProblem = kind == HandlerKind.Add ? null : LoadProblem;
                shard.MustDrop |= kind == HandlerKind.Add && shard.Role?.Generation != running.Call.Generation;
                if (kind == HandlerKind.PrepareAdd && shard.Wants(kind) && !shard.MustDrop)
                {
                    effects.Journal(nowMs, shard.Id, running.Call.Generation, JournalEvent.Prepared);
                }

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
                // It has not let go, so what it holds is served on as it is.
                Fail(shard, result.Error, nowMs);
                break;
            case HandlerKind.PrepareDrop:
                shard.Held = HeldState.Yielded;
                shard.YieldedUnder = running.Call.Revision;
                shard.Failures = 0;
                shard.HandedOverUnder = result is { Succeeded: true, HandedOver: true }
                    ? running.Call.Revision
                    : Revision.None;
                EndYield(shard, nowMs);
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

    private void EndYield(HostedShard shard, long nowMs)
    {
        EndTenure(shard);
        if (shard.Opening is { } opening)
        {
            opening.End();
            shard.Opening = null;
            effects.Journal(nowMs, shard.Id, opening.Generation, JournalEvent.Yielded);
        }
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

    private void Fail(HostedShard shard, string error, long nowMs)
    {
        shard.Error = error;
        shard.Failures++;
        shard.Acked = null;
        LoadProblem = shard.IsYielding ? LoadProblem : (error, nowMs);
        if (shard.IsNext)
        {
            shard.PrepareFailedAt = shard.Role?.Revision ?? Revision.None;
            return;
        }

        shard.RetryAtMs = nowMs + ExponentialBackoff.Delay(shard.Failures, options.RetryFirstMs, options.RetryMaxMs);
        dues.Add(shard.RetryAtMs, DueKind.Shard, shard.Id, 0);
    }

    /// <summary>An owner that serves and cannot let go stays, unless nobody comes next or it has tried for
    /// long.</summary>
    private bool MayStay(HostedShard shard) =>
        shard.Opening is not null && !shard.MustDrop && shard.Kind != ShardRole.Closing
        && shard.Failures + 1 < options.YieldAttempts;

    private void Cancel(RunningHandler running, long nowMs)
    {
        if (!running.Cancelled)
        {
            running.Cancel(nowMs);
            effects.CancelOperation(running.Call.Operation);
            dues.Add(nowMs + options.AbandonAfterMs, DueKind.Shard, running.Call.Shard, 0);
        }
    }

    /// <summary>Goes on without a call that was to load or to add and does not end although it was cancelled.</summary>
    private void Abandon(HostedShard shard, long nowMs)
    {
        if (shard.Running is not { Cancelled: true, Call.Kind: HandlerKind.PrepareAdd or HandlerKind.Add } running
            || nowMs < running.CancelledAtMs + options.AbandonAfterMs)
        {
            return;
        }

        if (!running.TimedOut)
        {
            running.TimedOut = true;
            slots.GiveUpSlot();
        }

        (shard.Stuck, shard.Running) = (running, null);
        shard.Error = $"{running.Call.Kind} of shard {shard.Id} does not return although it was cancelled";
        LoadProblem = (shard.Error, nowMs);
    }

    /// <summary>A call ended whose shard was let go without it: whatever the application holds now goes
    /// first.</summary>
    private static void EndForsaken(HostedShard shard, in HandlerResult result)
    {
        (shard.Stuck, shard.IsForsaken) = (null, false);
        if (result.Succeeded && shard.Held == HeldState.Nothing)
        {
            shard.Held = HeldState.Prepared;
        }

        shard.MustDrop = shard.Held != HeldState.Nothing;
    }
}
