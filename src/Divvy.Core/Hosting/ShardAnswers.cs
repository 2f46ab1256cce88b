using Divvy.Core.Assignment;
using Divvy.Core.Identity;

namespace Divvy.Core.Hosting;

/// <summary>Tells the servers how far a shard is, and tells them again while they wait for it.</summary>
internal sealed class ShardAnswers(
    HostMachineOptions options,
    SessionClock clock,
    HostEffects effects,
    DueQueue dues,
    Func<ShardId, HostedShard?> find)
{
    /// <summary>How many shards are told again in each interval; of more each waits longer for its turn. A server that
    /// takes up 100,000 shards would hear of them faster than it can answer.</summary>
    public const int MaxRepeats = 64;

    private readonly SortedSet<ShardId> waitingForParents = [];
    private long turnMs;
    private int repeatsInTurn;

    /// <summary>The host leaves: that it cannot let go is not said, since it will.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>What the shard's state answers to its role; null: nothing yet.</summary>
    public AckKind? DueFor(HostedShard shard)
    {
        if (shard.Role is not { } role || shard.IsSucceeded || shard.IsRetiring)
        {
            return null;
        }

        if (shard.IsYielding)
        {
            if (shard.Held == HeldState.Added)
            {
                return shard.Running is null && shard.Failures > 0 && !IsLeaving ? AckKind.Failed : null;
            }

            // R13: nothing runs and nobody is inside; whatever is prepared serves nobody.
            var finished = shard.Running is null && shard.StateToPassOn == Revision.None && shard.Gate.InFlight == 0;
            return finished && ParentsDropped(role) ? AckKind.Yielded : null;
        }

        if ((shard.IsNext && shard.PrepareFailedAt == role.Revision)
            || (shard.Stuck is not null && (shard.IsNext || shard.IsOwner)))
        {
            return AckKind.Failed;
        }

        if (shard.Running is null && !shard.MustDrop && role.Role != ShardRole.None)
        {
            if (shard.IsOwner ? shard.Held == HeldState.Added : shard.Held == HeldState.Prepared || shard.IsAsItWas)
            {
                return shard.IsOwner ? AckKind.Active : AckKind.Ready;
            }
        }

        return (shard.IsOwner || role.Role == ShardRole.Standby) && shard.Failures > 0 ? AckKind.Failed : null;
    }

    /// <summary>Says it, unless it was said and is not to be repeated yet.</summary>
    public void Say(HostedShard shard, AckKind kind, long nowMs)
    {
        var revision = shard.Role!.Revision;
        var said = (revision, kind);
        if (shard.Acked == said && nowMs < shard.AckRepeatAtMs)
        {
            return;
        }

        shard.Acked = said;
        shard.AckRepeatAtMs = long.MaxValue;
        if (shard.IsYielding || shard.IsNext || shard.Kind == ShardRole.Activating)
        {
            shard.AckRepeatAtMs = NextRepeat(nowMs + options.AckRepeatMs);
            dues.Add(shard.AckRepeatAtMs, DueKind.Shard, shard.Id, 0);
        }

        var handedOver = kind == AckKind.Yielded && shard.HandedOverUnder == revision;
        var error = kind == AckKind.Failed ? shard.Error : "";
        effects.Ack(new HostAck(clock.Session, shard.Id, revision, kind, handedOver, error));
    }

    private long NextRepeat(long wantedMs)
    {
        if (wantedMs >= turnMs + options.AckRepeatMs)
        {
            (turnMs, repeatsInTurn) = (wantedMs, 0);
        }
        else if (repeatsInTurn == MaxRepeats)
        {
            (turnMs, repeatsInTurn) = (turnMs + options.AckRepeatMs, 0);
        }

        repeatsInTurn++;
        return Math.Max(wantedMs, turnMs);
    }

    /// <summary>Children whose parents were still held here when they were to be let go.</summary>
    public ShardId[] TakeWaiting()
    {
        if (waitingForParents.Count == 0)
        {
            return [];
        }

        var children = waitingForParents.ToArray();
        waitingForParents.Clear();
        return children;
    }

    /// <summary>A child's keys were its parents': while a parent is held here, the child is not let go (R9), nor taken
    /// up if it takes their place (R25). It is looked at again when something has happened.</summary>
    public bool ParentsDropped(RoleAssignment role)
    {
        foreach (var parent in role.Parents)
        {
            if (find(parent) is { IsLetGo: false })
            {
                waitingForParents.Add(role.Shard);
                return false;
            }
        }

        return true;
    }
}
