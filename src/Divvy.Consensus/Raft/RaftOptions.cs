namespace Divvy.Consensus.Raft;

/// <summary>The settings of one member. Times are in ticks: the shell decides how long a tick is.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RaftOptions
{
    public required NodeId Id { get; init; }

    /// <summary>The number of ticks between a leader's heartbeats. Default: 1.</summary>
    public int HeartbeatTicks { get; init; } = 1;

    /// <summary>Ticks without a leader before a follower campaigns. Each wait is drawn from [n, 2n). At least 3
    /// heartbeats; default 10, as in etcd.</summary>
    public int ElectionTicks { get; init; } = 10;

    /// <summary>Whether to hold a pre-vote before raising the term. A partitioned member then disturbs nobody (thesis
    /// section 9.6).</summary>
    public bool PreVote { get; init; } = true;

    /// <summary>Whether a leader steps down when no quorum responds for an election timeout (thesis section 6.2).
    /// Members that hear a leader then also reject vote requests (section 4.2.3).</summary>
    public bool CheckQuorum { get; init; } = true;

    /// <summary>Whether to serve reads using the leader's lease instead of a round of heartbeats (thesis section
    /// 6.4.1). Needs <see cref="CheckQuorum"/>, clocks that drift by less than one in <see cref="ElectionTicks"/>, and
    /// a shell that ticks for all the time that passed before it steps anything else, also after the process was
    /// suspended. All members must agree on it.</summary>
    public bool LeaseReads { get; init; }

    /// <summary>The maximum bytes of entries per AppendEntries. At least one entry is sent. Default: 1 MiB, as in etcd.
    /// </summary>
    public ulong MaxMessageBytes { get; init; } = 1 << 20;

    /// <summary>The maximum AppendEntries in flight to one follower. Default: 512, as in etcd.</summary>
    public int MaxInflightMessages { get; init; } = 512;

    /// <summary>The maximum bytes in flight to one follower. Default: 64 MiB.</summary>
    public ulong MaxInflightBytes { get; init; } = 64 << 20;

    /// <summary>The uncommitted bytes that a leader accepts before it rejects proposals. Default: 256 MiB.</summary>
    public ulong MaxUncommittedBytes { get; init; } = 256 << 20;

    /// <summary>Bytes of committed entries handed out at once to be applied. Default: 8 MiB.</summary>
    public const ulong MaxCommittedBytesPerReady = 8 << 20;

    /// <summary>The maximum pending read barriers and forwarded proposals. Default: 16,384.</summary>
    public int MaxPendingRequests { get; init; } = 16_384;

    /// <summary>Seeds the randomised election timeouts; give each member another one.</summary>
    public required ulong Seed { get; init; }

    /// <summary>Returns one message for each invalid option, or an empty list.</summary>
    public IReadOnlyList<string> Validate()
    {
        var errors = new OptionErrors();
        errors.Require(!Id.IsNone, nameof(Id), "must not be 0");
        errors.Positive(HeartbeatTicks);
        errors.Check(ElectionTicks, ElectionTicks >= 3 * HeartbeatTicks, "at least 3 heartbeats");
        errors.Require(!LeaseReads || CheckQuorum, nameof(LeaseReads), $"requires {nameof(CheckQuorum)}");
        errors.Positive(MaxInflightMessages);
        errors.NotBelow(MaxInflightBytes, MaxMessageBytes);
        errors.Positive(MaxPendingRequests);
        return errors;
    }
}
