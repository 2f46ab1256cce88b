using Divvy.Consensus.Mvcc;
using Divvy.Consensus.Mvcc.Leases;
using Divvy.Consensus.Raft;
using Divvy.Rpc.Threading;
using Divvy.Store.Replication;

namespace Divvy.Store.Node;

/// <summary>
/// Counts the time of leases while this member leads; nobody counts on the others. Guarded by the state's lock.
/// <para>A new leader gives every lease what its last checkpoint left of it and an election timeout more: no renewal
/// could be answered meanwhile. So a lease can only live longer than it was promised, never shorter.</para>
/// </summary>
internal sealed class LeaseKeeper(GuardedState state, Replica replica, MemberOptions options)
{
    /// <summary>How often what is left of a lease goes into the log while nobody renews it; etcd's.</summary>
    private static readonly TimeSpan checkpointInterval = TimeSpan.FromMinutes(5);

    /// <summary>When each lease ends; empty while this member does not count.</summary>
    public LeaseDeadlines Deadlines { get; } = new(checkpointInterval);

    /// <summary>Which leases last longer than their time to live; empty while this member does not count.</summary>
    public LeaseExtensions Extensions { get; } = new();

    /// <summary>The term that this member leads, as far as it has applied its log; 0: it does not.</summary>
    public Term Leads { get; private set; }

    /// <summary>This member leads, and counts.</summary>
    public bool IsCounting { get; private set; }

    /// <summary>Leases granted since the start, by whomever.</summary>
    public long Granted { get; private set; }

    /// <summary>Renewals since the start.</summary>
    public long Renewed { get; set; }

    /// <summary>Leases revoked since the start, expired ones included.</summary>
    public long Revoked { get; private set; }

    /// <summary>Leases that ended since the start because they were not renewed.</summary>
    public long Expired { get; set; }

    public void LeadershipChanged(LeadershipView leadership)
    {
        Leads = leadership.IsLeader ? leadership.Term : Term.Zero;
        if (!leadership.IsLeader && IsCounting)
        {
            Deadlines.Restart([], TimeSpan.Zero);
            Extensions.Clear();
            IsCounting = false;
        }

        BeginWhenDue();
    }

    /// <summary>A leader counts from the first entry of its term on: only then has it applied every grant, checkpoint
    /// and revocation of the leaders before it.</summary>
    public void BeginWhenDue()
    {
        if (!IsCounting && Leads != Term.Zero && state.Machine.Applied.Term == Leads)
            Begin();
    }

    /// <summary>Begins to count, or counts anew.</summary>
    public void Begin()
    {
        // Alone, nobody could have renewed a lease elsewhere.
        var extends = options.ExtendsLeases && state.Machine.Membership.Voters.Count > 1;
        var extension = extends ? options.ElectionTimeout : TimeSpan.Zero;
        Deadlines.Restart(state.Machine.Mvcc.Leases, replica.Now + extension);
        foreach (var lease in state.Machine.Mvcc.Leases)
        {
            if (LeaseExtensions.IsExtension(lease.CheckpointSeconds, lease.TtlSeconds))
                Extensions.Inherit(lease.Id, lease.TtlSeconds, replica.Now + PauseEstimate.ExtendedTtl);
        }

        IsCounting = true;
    }

    /// <summary>Follows a command that was applied.</summary>
    public void Note(MvccCommand command, MvccResult result)
    {
        if (result is LeaseGrantResult grant)
        {
            Granted++;
            options.Metrics.Leases.Granted(grant.TtlSeconds);
            if (IsCounting)
                Deadlines.Start(grant.Id, TimeSpan.FromSeconds(grant.TtlSeconds), replica.Now);
        }
        else if (command is LeaseRevokeCommand revoke)
        {
            Revoked++;
            Deadlines.Stop(revoke.Id);
            Extensions.Forget(revoke.Id);
        }
        else if (command is LeaseCheckpointCommand point && state.Machine.Mvcc.FindLease(point.Id) is { } lease)
        {
            Extensions.Applied(lease.Id, point.RemainingSeconds);
            if (point.RemainingSeconds > 0 && !LeaseExtensions.IsExtension(point.RemainingSeconds, lease.TtlSeconds))
                Deadlines.Marked(lease.Id);
        }
    }
}
