namespace Divvy.Core.Hosting;

/// <summary>Begins and ends the tenures of shards, and opens their gates while they may serve.</summary>
/// <remarks>A tenure lasts from the first handler call for a shard until the shard is yielded, lost or dropped. Its end
/// cancels <c>OwnershipEnded</c>.</remarks>
internal sealed class ShardTenures(HostMachineOptions options, SessionClock clock, HostEffects effects, DueQueue dues)
{
    private long lastTenure;

    /// <summary>Begins a tenure, unless the shard has one.</summary>
    public void Begin(HostedShard shard)
    {
        if (shard.TenureOver)
        {
            shard.Tenure = ++lastTenure;
            shard.TenureOver = false;
            shard.DropJournaled = false;
        }
    }

    /// <summary>Ends the shard's tenure, if it has one.</summary>
    public void End(HostedShard shard)
    {
        if (!shard.TenureOver)
        {
            shard.TenureOver = true;
            effects.EndTenure(shard.Tenure);
        }
    }

    /// <summary>Opens the gate if the shard is active and loaded, and closes it otherwise.</summary>
    public void UpdateGate(HostedShard shard, long nowMs)
    {
        if (shard.Role is not { Role: ShardRole.Active } role || shard.Held != HeldState.Added
            || shard.Running is not null || shard.MustDrop || shard.IsSucceeded || shard.IsRetiring)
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

    /// <summary>Ends the tenure of a shard whose handler has released it in a planned move.</summary>
    public void Yield(HostedShard shard, long nowMs)
    {
        End(shard);
        if (shard.Opening is { } opening)
        {
            opening.End();
            shard.Opening = null;
            effects.Journal(nowMs, shard.Id, opening.Generation, JournalEvent.Yielded);
        }
    }

    /// <summary>Closes the gate. If the shard was served, its requests must not respond, and it is dropped.</summary>
    public void LoseOwnership(HostedShard shard, JournalEvent happened, long atMs, long nowMs)
    {
        shard.Gate.Close();
        if (shard.Opening is not { } opening)
        {
            return;
        }

        shard.Opening = null;
        opening.End();
        End(shard);
        effects.Journal(atMs, shard.Id, opening.Generation, happened);
        shard.DropJournaled = happened == JournalEvent.Dropped;
        shard.MustDrop = true;
        shard.DropForcedAtMs = nowMs + options.DropGraceMs;
        dues.Add(shard.DropForcedAtMs, DueKind.Shard, shard.Id, 0);
    }
}
