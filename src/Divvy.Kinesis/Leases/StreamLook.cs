using Divvy.Core.Streams;

namespace Divvy.Kinesis.Leases;

/// <summary>A stream and its leases, seen together.</summary>
/// <param name="Shards">All shards it has.</param>
/// <param name="Leases">Its leases, finished ones too, and those of <paramref name="Former"/>.</param>
/// <param name="Epoch">When it was created, in seconds since 1970; null: the service does not say.</param>
/// <param name="Former">Leases of an earlier stream of its name.</param>
internal sealed record StreamLook(
    IReadOnlyList<StreamShard> Shards,
    IReadOnlyList<StreamLease> Leases,
    long? Epoch,
    IReadOnlyList<StreamLease> Former)
{
    private long? latestMs;

    /// <summary>The service's time before the shards were listed, in Unix milliseconds. For a stream that has had no
    /// leases yet, it is the time of the worker's first look at any stream.</summary>
    public long AtMs { get; init; }

    /// <summary>The number of leases that an earlier stream of this name has under other keys. They do not stand in the
    /// way, but show that the application had begun.</summary>
    public int Predecessors { get; init; }

    /// <inheritdoc cref="LeaseHistory.Lost"/>
    public IReadOnlyList<StreamLease> Lost { get; init; } = [];

    /// <summary>The time that is configured for <see cref="Checkpoint.AtTimestamp"/>; null: there is none.</summary>
    public long? InitialMs { get; init; }

    /// <summary>The time that other leases have. A worker can crash after it has created only some.</summary>
    private long? RecordedMs => latestMs ??= Leases.Min(static lease => lease.LatestMs);

    /// <summary>Gives a lease that begins at a time that time, unless it has one.</summary>
    public StreamLease WithTime(StreamLease lease)
    {
        if (lease.LatestMs is not null)
            return lease;
        if (lease.Checkpoint == Checkpoint.Latest)
            return lease with { LatestMs = RecordedMs ?? AtMs };
        return lease.Checkpoint == Checkpoint.AtTimestamp ? lease with { LatestMs = RecordedMs ?? InitialMs } : lease;
    }

    /// <summary>Where shards begin that have no lease and no ancestor with one.</summary>
    /// <param name="initial">Where the application was told to begin.</param>
    public Checkpoint Beginning(Checkpoint initial)
    {
        // All records of such a stream are later than the start, also those of shards that are closed by now.
        if (initial == Checkpoint.Latest && Leases.Count == 0 && Epoch * 1000 > AtMs)
            return Checkpoint.TrimHorizon;
        var isFirst = Former.Count == 0 && Predecessors == 0 && Lost.Count == 0;
        return isFirst ? initial : FormerStream.BeginningOfNext(initial);
    }

    /// <summary>Completes a lease that is about to be created. An application that began after the newest record
    /// continues a lost lease where it was last seen, because beginning again would skip the unread records.</summary>
    /// <param name="missing">The lease, as <see cref="ShardSync.Missing"/> returns it.</param>
    /// <param name="initial">Where the application was told to begin.</param>
    public StreamLease Complete(StreamLease missing, Checkpoint initial)
    {
        var lease = Lost.FirstOrDefault(one => one.Key == missing.Key) switch
        {
            { } lost when initial == Checkpoint.Latest =>
                missing with { Checkpoint = lost.Checkpoint, LatestMs = lost.LatestMs },
            // The configured time can have changed since.
            { } lost when missing.Checkpoint == Checkpoint.AtTimestamp => missing with { LatestMs = lost.LatestMs },
            _ => missing,
        };
        return WithTime(lease) with { StreamEpoch = Epoch };
    }
}
