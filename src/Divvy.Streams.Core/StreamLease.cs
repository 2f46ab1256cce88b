using System.Collections.Immutable;

namespace Divvy.Core.Streams;

/// <summary>The owner and progress of one shard of a stream: a row of the lease table, in either store.
/// Immutable.</summary>
/// <param name="Key">The shard's id; with several streams <c>account:stream:creationEpoch:shardId</c>, as the Java KCL
/// writes it.</param>
public sealed record StreamLease(string Key)
{
    /// <summary>The worker that holds it (during a graceful handoff: the one that is to have it next); null: nobody.
    /// </summary>
    public string? Owner { get; init; }

    /// <summary>During a graceful handoff the worker that still processes the shard; otherwise null (KCL 3's
    /// <c>checkpointOwner</c>).</summary>
    public string? YieldingOwner { get; init; }

    /// <summary>Optimistic lock and heartbeat: every write by an owner adds one.</summary>
    public long Counter { get; init; }

    /// <summary>How far the shard is processed.</summary>
    public Checkpoint Checkpoint { get; init; } = Checkpoint.TrimHorizon;

    /// <summary>A checkpoint that was announced and not yet made (two-phase checkpoint); null: none.</summary>
    public Checkpoint? PendingCheckpoint { get; init; }

    /// <summary>What the application stored with the announced checkpoint.</summary>
    public ImmutableArray<byte> PendingState { get; init; } = [];

    /// <summary>How often the owner changed since the last checkpoint.</summary>
    public long OwnerSwitchesSinceCheckpoint { get; init; }

    /// <summary>Shards it came from, by lease key.</summary>
    public ImmutableArray<string> Parents { get; init; } = [];

    /// <summary>Shards that came from it, by lease key; known once it is finished.</summary>
    public ImmutableArray<string> Children { get; init; } = [];

    /// <summary>The shard's hash key range. Null if the row does not record it.</summary>
    public HashKeyRange? HashKeys { get; init; }

    /// <summary>The stream's creation time in seconds since 1970, which distinguishes this lease from one of an earlier
    /// stream with the same name. Null if written by the Java KCL or by a version that did not record it.</summary>
    public long? StreamEpoch { get; init; }

    /// <summary>Whether a worker of KCL 3 has noted a throughput in it, as those do when they renew. Unlike those of
    /// KCL 2 they hand over a lease that is asked for.</summary>
    public bool HasThroughput { get; init; }

    /// <summary>Whether everything of the shard was processed.</summary>
    public bool IsFinished => Checkpoint.IsShardEnd;

    /// <summary>The worker that processes the shard now, as opposed to the one that is to have it next.</summary>
    public string? Holder => YieldingOwner ?? Owner;

    /// <summary>The time that <see cref="Checkpoint.Latest"/> or <see cref="Checkpoint.AtTimestamp"/> stands for, in
    /// Unix milliseconds. Every holder starts there, so none skips what arrived before it. Null: the row does not
    /// record it.</summary>
    internal long? LatestMs { get; init; }

    /// <summary>The ARN of the stream that a lease with a plain key belongs to, or its name if the service did not
    /// describe it. Null: the key names the stream, or the Java KCL or an earlier version wrote the row.</summary>
    internal string? Source { get; init; }

    /// <summary>What a lease table's row says about recent crashes. Null: there were none.</summary>
    internal string? CrashEvidence { get; init; }

    /// <summary>Returns the lease with a new checkpoint. An announcement stays until a checkpoint reaches it.</summary>
    internal StreamLease WithCheckpoint(Checkpoint checkpoint)
    {
        var next = this with { Checkpoint = checkpoint, OwnerSwitchesSinceCheckpoint = 0 };
        return PendingCheckpoint is { IsRecord: true } announced && checkpoint.IsBefore(announced)
            ? next
            : next with { PendingCheckpoint = null, PendingState = [] };
    }
}
