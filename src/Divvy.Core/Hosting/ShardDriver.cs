using Divvy.Core.Assignment;
using Divvy.Core.Identity;

namespace Divvy.Core.Hosting;

/// <summary>Applies roles to the shards of a host, and decides what each shard must do next.</summary>
/// <remarks>
/// The driver is level-triggered, like the roles: <see cref="Advance"/> compares what a shard holds with what its role
/// wants, however it came there. A role that arrives while a handler runs is recorded and considered when the handler
/// ends, so the latest role wins. <see cref="HandlerScheduler"/> runs the handler calls, and <see cref="ShardTenures"/>
/// opens and closes the gates.
/// </remarks>
internal sealed class ShardDriver
{
    private readonly HostMachineOptions options;
    private readonly HostEffects effects;
    private readonly DueQueue dues;
    private readonly ShardAnswers answers;
    private readonly Inheritance inheritance;
    private readonly ShardTenures tenures;
    private readonly HandlerOutcomes outcomes;
    private readonly SortedDictionary<ShardId, HostedShard> shards = [];
    private readonly SortedSet<ShardId> changed = [];
    private bool isRetiring;

    public ShardDriver(HostMachineOptions options, SessionClock clock, HostEffects effects, DueQueue dues)
    {
        this.options = options;
        this.effects = effects;
        this.dues = dues;
        answers = new ShardAnswers(options, clock, effects, dues, Find);
        inheritance = new Inheritance(Find);
        tenures = new ShardTenures(options, clock, effects, dues);
        outcomes = new HandlerOutcomes(options, clock, effects, dues, tenures)
        {
            Added = (shard, nowMs) => ReleaseParents(shard, nowMs),
        };
        Calls = new HandlerScheduler(options, effects, dues, inheritance, tenures, outcomes);
    }

    /// <summary>Whether the host is leaving. It then keeps no shard that it cannot hand over.</summary>
    public bool IsLeaving
    {
        get => answers.IsLeaving;
        set => answers.IsLeaving = value;
    }

    public HandlerScheduler Calls { get; }

    public IEnumerable<HostedShard> Shards => shards.Values;

    /// <inheritdoc cref="HandlerOutcomes.LoadProblem"/>
    public (string Error, long AtMs)? LoadProblem => outcomes.LoadProblem;

    /// <summary>The digest of the roles in force (R12).</summary>
    public ulong Digest { get; private set; }

    /// <summary>Whether no handler or request runs, and no shard is held.</summary>
    public bool IsEmpty => Calls.IsIdle && shards.Values.All(shard => shard.IsEmpty && shard.Gate.InFlight == 0);

    public HostedShard? Find(ShardId shard) => shards.GetValueOrDefault(shard);

    public HostedShard GetOrAdd(ShardId id)
    {
        if (!shards.TryGetValue(id, out var shard))
        {
            shard = new HostedShard(id) { IsRetiring = isRetiring };
            shards[id] = shard;
        }

        return shard;
    }

    /// <summary>Returns the shards whose waiting requests must be considered again.</summary>
    public ShardId[] TakeChanged()
    {
        if (changed.Count == 0)
        {
            return [];
        }

        var taken = changed.ToArray();
        changed.Clear();
        return taken;
    }

    /// <summary>Applies a role that is not older than any that the shard has seen.</summary>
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
            ReleaseParents(shard, nowMs, isLost: !shard.IsOwner && !shard.IsYielding);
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
            // Another instance may have owned the shard in between, so the state that is held here is stale.
            shard.MustDrop = true;
        }

        if (!(shard.IsOwner || shard.IsYielding) || shard.Opening?.Generation != role.Generation)
        {
            tenures.LoseOwnership(shard, JournalEvent.Dropped, nowMs, nowMs);
        }

        Advance(shard, nowMs);
    }

    /// <summary>Removes a shard's role, because the session has expired or ended.</summary>
    public void Fence(HostedShard shard, JournalEvent happened, long atMs, long nowMs)
    {
        if (shard.Kind == ShardRole.Yielding)
        {
            // The end of a session stops serving, but not forwarding (R17).
            ForwardFrom(shard, shard.Role, nowMs);
        }

        Replace(shard, null);
        ReleaseParents(shard, nowMs);
        Inheritance.Forget(shard);
        tenures.LoseOwnership(shard, happened, atMs, nowMs);
        shard.MustDrop |= !shard.IsEmpty;
        tenures.End(shard);
        Advance(shard, nowMs);
    }

    /// <summary>Releases every shard as if it had been removed, and takes up no other.</summary>
    public void Retire(long nowMs)
    {
        isRetiring = true;
        foreach (var shard in shards.Values)
        {
            shard.IsRetiring = true;
            Advance(shard, nowMs);
        }
    }

    /// <summary>Begins to release the shards that a role's shard replaces, whatever their own roles are.</summary>
    public void Succeed(RoleAssignment role, long nowMs)
    {
        foreach (var parent in inheritance.Begin(role))
        {
            Advance(parent, nowMs);
        }
    }

    /// <summary>Advances a shard whose last request has ended, and the shards that wait to merge with it.</summary>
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
        Calls.StopUnwanted(shard, nowMs);
        tenures.UpdateGate(shard, nowMs);
        Acknowledge(shard, nowMs);
        WarnOfSlowYield(shard, nowMs);
        Calls.EnqueueIfDue(shard, nowMs);
    }

    /// <summary>Applies the result of a handler call. Returns false if the call is unknown.</summary>
    public bool Finished(long operation, in HandlerResult result, long nowMs)
    {
        if (Calls.Finish(operation, result, nowMs) is not { } shard)
        {
            return false;
        }

        Advance(shard, nowMs);
        return true;
    }

    /// <summary>Handles a call that has run for a whole timeout, which need not be its first.</summary>
    public void HandlerOverdue(long operation, long nowMs)
    {
        if (Calls.TimeOut(operation, nowMs) is { } shard)
        {
            Advance(shard, nowMs);
        }
    }

    /// <summary>Forgets and returns the idle shards whose roles a full set up to this revision makes redundant.
    /// </summary>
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

    /// <summary>Advances the children that wait for their parents to be dropped.</summary>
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
        if (role is not null && role.Revision > shard.Highest)
        {
            shard.Highest = role.Revision;
        }
    }

    /// <summary>A former owner forwards requests for a while. Any other role ends that (R16, R17).</summary>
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

    /// <summary>Releases the parents of a shard. If the shard is lost, their requests must not respond.</summary>
    private void ReleaseParents(HostedShard heir, long nowMs, bool isLost = false)
    {
        foreach (var parent in inheritance.Release(heir))
        {
            if (isLost)
            {
                tenures.LoseOwnership(parent, JournalEvent.Dropped, nowMs, nowMs);
            }

            Advance(parent, nowMs);
        }
    }

    private void Acknowledge(HostedShard shard, long nowMs)
    {
        if (answers.DueFor(shard) is not { } kind)
        {
            return;
        }

        if (kind == AckKind.Yielded && shard.Stuck is not null)
        {
            // The stuck call was cancelled. Everything that it holds is dropped when it ends.
            shard.IsForsaken = true;
            tenures.End(shard);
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
}
