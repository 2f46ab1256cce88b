using System.Collections.Immutable;
using Divvy.Core.Assignment;
using Divvy.Core.Identity;

namespace Divvy.Core.Hosting;

/// <summary>What a host knows of one shard: the role it was given, what the application holds, and what runs.</summary>
internal sealed class HostedShard(ShardId id)
{
    public ShardId Id { get; } = id;

    public ShardGate Gate { get; } = new();

    /// <summary>The role in force; null: none, or nothing counts because the session's time ran out.</summary>
    public RoleAssignment? Role { get; set; }

    /// <summary>The newest role heard of, in force or not: for hints.</summary>
    public RoleAssignment? Heard { get; set; }

    /// <summary>No role below this is accepted, for the session's life (R11).</summary>
    public Revision Highest { get; set; }

    public HeldState Held { get; set; }

    /// <summary>The generation <see cref="HandlerKind.Add"/> last succeeded in.</summary>
    public Generation HeldIn { get; set; }

    public RunningHandler? Running { get; set; }

    /// <summary>A call that was cancelled and has not returned: the shard takes up nothing before it does, and is let
    /// go without it.</summary>
    public RunningHandler? Stuck { get; set; }

    /// <summary>The shard was let go while <see cref="Stuck"/> ran.</summary>
    public bool IsForsaken { get; set; }

    public GateOpening? Opening { get; set; }

    /// <summary>The current or last stay; 0: none yet.</summary>
    public long Tenure { get; set; }

    public bool TenureOver { get; set; } = true;

    /// <summary>Ownership ended while something was held: it goes before the shard is taken up anew.</summary>
    public bool MustDrop { get; set; }

    /// <summary>Waits in the queue of urgent or of other calls.</summary>
    public bool QueuedUrgent { get; set; }

    public bool QueuedNormal { get; set; }

    public long YieldWarnAtMs { get; set; }

    /// <summary>Failed tries in a row.</summary>
    public int Failures { get; set; }

    public long RetryAtMs { get; set; }

    /// <summary>The revision at which preparing as next owner failed; it is not tried again under the same.</summary>
    public Revision PrepareFailedAt { get; set; }

    public string Error { get; set; } = "";

    /// <summary>The revision the last hand-over went under.</summary>
    public Revision HandedOverUnder { get; set; }

    /// <summary>The revision of the last yield: what was to be handed over is kept here under it (R23).</summary>
    public Revision YieldedUnder { get; set; }

    /// <summary>The revision of the yield for which a state was last passed on.</summary>
    public Revision PassedOnAt { get; set; }

    /// <summary>What was last acknowledged; none: the role wants an acknowledgement.</summary>
    public (Revision Revision, AckKind Kind)? Acked { get; set; }

    public long AckRepeatAtMs { get; set; }

    public SessionRef? ForwardTo { get; set; }

    public string? ForwardAddress { get; set; }

    public long ForwardUntilMs { get; set; }

    public long DropForcedAtMs { get; set; }

    public bool DropJournaled { get; set; }

    /// <summary>Other shards take its place here (R25): it is let go as one that is being removed, and what it leaves
    /// is kept for them.</summary>
    public bool IsSucceeded { get; set; }

    /// <summary>Those of them that have not taken it up yet.</summary>
    public SortedSet<ShardId> Heirs { get; } = [];

    /// <summary>Shards it is merged with: they go together, once the last request has left all of them, because those
    /// inside one may send requests to another.</summary>
    public ImmutableArray<HostedShard> MergedWith { get; set; } = [];

    /// <summary>A request is inside the shard, or one that it is merged with.</summary>
    public bool HasRequests => Gate.InFlight > 0 || MergedWith.Any(other => other.Gate.InFlight > 0);

    /// <summary>The newest stamp of what handlers in the shard, or in one that it is merged with, have sent.</summary>
    public long LastStamp =>
        MergedWith.Aggregate(Gate.LastStamp, (last, other) => Math.Max(last, other.Gate.LastStamp));

    /// <summary>It takes the place of shards that are not let go here yet.</summary>
    public bool WaitsForParents { get; set; }

    /// <summary>The host stops without a successor, so the shard is released whatever its role is (R35).</summary>
    public bool IsRetiring { get; set; }

    /// <summary>The role to act on. A parent that is still open keeps closing when its children no longer need its
    /// state, so that the requests inside it finish before it is dropped (R13).</summary>
    public ShardRole Kind => IsRetiring ? RetiringKind
        : !IsSucceeded ? Role?.Role ?? ShardRole.None
        : Heirs.Count > 0 || Opening is not null || Role is { Role: not ShardRole.None } ? ShardRole.Closing
        : ShardRole.None;

    public bool IsYielding => Kind is ShardRole.Yielding or ShardRole.Closing;

    /// <summary>Owner: whatever is held is to be added.</summary>
    public bool IsOwner => Kind is ShardRole.Active or ShardRole.Activating;

    /// <summary>Next in line, before or after the owner was told to yield.</summary>
    public bool IsNext => Kind is ShardRole.Preparing or ShardRole.Prepared;

    /// <summary>Standby, and the application has the shard loaded.</summary>
    public bool IsPreparedStandby =>
        Kind == ShardRole.Standby && Held == HeldState.Prepared && Running is null && !MustDrop;

    /// <summary>Nothing is held and nothing runs.</summary>
    public bool IsEmpty => Held == HeldState.Nothing && Running is null && Stuck is null;

    /// <summary>Nothing of it runs or serves here any more; what it left may still be kept for others.</summary>
    public bool IsLetGo => Gate.InFlight == 0 && Running is null && Stuck is null
        && (Held == HeldState.Nothing || (IsSucceeded && !MustDrop && Held != HeldState.Added));

    /// <summary>Nobody has served the shard since it was yielded here: what is held still counts (R23).</summary>
    public bool IsAsItWas => Held == HeldState.Yielded && Role is { } role && role.ServedIn == HeldIn;

    private ShardRole RetiringKind => Held == HeldState.Added ? ShardRole.Closing : ShardRole.None;

    public bool IsForwarding(long nowMs) => ForwardTo is not null && nowMs < ForwardUntilMs;

    /// <summary>The call that is due, given the role and what is held; null: none. Depends on nothing but the
    /// shard.</summary>
    public HandlerKind? NextCall(long nowMs)
    {
        if (Running is not null)
        {
            return null;
        }

        if (StateToPassOn != Revision.None)
        {
            return HandlerKind.PassOn;
        }

        if (Stuck is not null)
        {
            return null;
        }

        if (MustDrop && Held != HeldState.Nothing)
        {
            return MayDrop(nowMs) ? HandlerKind.Drop : null;
        }

        switch (Kind)
        {
            case ShardRole.Active:
            case ShardRole.Activating:
                return Held == HeldState.Added || nowMs < RetryAtMs || WaitsForParents ? null
                    : Held == HeldState.Nothing ? HandlerKind.PrepareAdd
                    : HandlerKind.Add;
            case ShardRole.Yielding:
            case ShardRole.Closing:
                return Held == HeldState.Added && !HasRequests && nowMs >= RetryAtMs
                    ? HandlerKind.PrepareDrop
                    : null;
            case ShardRole.Standby:
            case ShardRole.Preparing:
            case ShardRole.Prepared:
                return Held switch
                {
                    HeldState.Nothing => MayPrepare(nowMs) ? HandlerKind.PrepareAdd : null,
                    HeldState.Prepared => null,
                    HeldState.Yielded when IsAsItWas => null,
                    _ => MayDrop(nowMs) ? HandlerKind.Drop : null,
                };
            default:
                return Held != HeldState.Nothing && MayDrop(nowMs) ? HandlerKind.Drop : null;
        }
    }

    /// <summary>The state that the next owner of a yield is to have although nothing is to be prepared for it: what was
    /// handed over in a move that was called off, or came here and was never used (R23). None: there is none.</summary>
    public Revision StateToPassOn
    {
        get
        {
            if (Role is not { Role: ShardRole.Yielding, Next: not null } role || role.ServedIn != default
                || MustDrop || IsForsaken || PassedOnAt == role.Revision)
            {
                return Revision.None;
            }

            return Held switch
            {
                HeldState.Added => Revision.None,
                HeldState.Yielded => YieldedUnder == role.Revision ? Revision.None : YieldedUnder,
                _ => role.HandedOverAt,
            };
        }
    }

    /// <summary>The call that runs under this number; null: none.</summary>
    public RunningHandler? FindCall(long operation) =>
        Running?.Call.Operation == operation ? Running : Stuck?.Call.Operation == operation ? Stuck : null;

    /// <summary>Whether the role still has a use for a call that runs.</summary>
    public bool Wants(HandlerKind call) => call switch
    {
        HandlerKind.PrepareAdd => IsNext || IsOwner || Kind == ShardRole.Standby,
        HandlerKind.Add => IsOwner,
        HandlerKind.PrepareDrop => Kind is ShardRole.Yielding or ShardRole.Closing,
        HandlerKind.PassOn => Kind == ShardRole.Yielding,
        _ => true,
    };

    private bool MayPrepare(long nowMs) => nowMs >= RetryAtMs && PrepareFailedAt != Role?.Revision;

    private bool MayDrop(long nowMs) => Gate.InFlight == 0 || nowMs >= DropForcedAtMs;
}
