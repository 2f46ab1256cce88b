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

    /// <summary>The time for leases at <see cref="Checkpoint.Latest"/> that have none. It is that of the other leases,
    /// because a worker can crash after it has created only some.</summary>
    public long LatestMs => latestMs ??= Leases.Min(static lease => lease.LatestMs) ?? AtMs;

    /// <summary>Where shards begin that have no lease and no ancestor with one.</summary>
    /// <param name="initial">Where the application was told to begin.</param>
    public Checkpoint Beginning(Checkpoint initial) =>
        Former.Count == 0 && Predecessors == 0 && Lost.Count == 0 ? initial : FormerStream.BeginningOfNext(initial);

    /// <summary>Completes a lease that is about to be created. An application that began after the newest record
    /// continues a lost lease where it was last seen, because beginning again would skip the unread records.</summary>
    /// <param name="missing">The lease, as <see cref="ShardSync.Missing"/> returns it.</param>
    /// <param name="initial">Where the application was told to begin.</param>
    public StreamLease Complete(StreamLease missing, Checkpoint initial)
    {
        var lease = initial == Checkpoint.Latest && Lost.FirstOrDefault(one => one.Key == missing.Key) is { } lost
            ? missing with { Checkpoint = lost.Checkpoint, LatestMs = lost.LatestMs }
            : missing;
        return lease.WithLatestTime(LatestMs) with { StreamEpoch = Epoch };
    }
}
