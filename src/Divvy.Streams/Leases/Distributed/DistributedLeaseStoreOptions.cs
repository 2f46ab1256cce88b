using Divvy.Client.Hosting;
using Divvy.Core.Streams;
using Divvy.Rpc.Client;
using Divvy.Streams.Core;
using Divvy.Streams.Kinesis;

namespace Divvy.Streams.Leases.Distributed;

/// <summary>Options for a <see cref="DistributedLeaseStore"/>.</summary>
public sealed class DistributedLeaseStoreOptions
{
    /// <summary>The addresses of the Divvy servers, such as <c>http://127.0.0.1:2379</c>. The worker can use any of
    /// them and needs no access to their backing store.</summary>
    public required IReadOnlyList<Uri> Servers { get; init; }

    /// <summary>The token and certificates for connecting to the servers. Values that are not set come from
    /// <c>DIVVY_TOKEN</c> and the related environment variables.</summary>
    public ServerCredentials Credentials { get; init; } = new();

    /// <summary>The namespace whose shards are the leases, which is the application's name. Workers that share shards
    /// use the same one. It is created if it does not exist; an existing one must have the <c>listed</c>
    /// layout.</summary>
    public required string Namespace { get; init; }

    /// <summary>The worker's id, which must be unique among running workers. Use 1 to 128 letters, digits, '-', '_',
    /// '.' or ':'.</summary>
    public required string WorkerId { get; init; }

    /// <summary>The streams whose shards are distributed among the workers. At least one is required. Each keeps its
    /// existing lease key format (<see cref="LeaseKeyFormat.AsFound"/>).</summary>
    public required IReadOnlyList<StreamIdentity> Streams { get; init; }

    /// <summary>The stream that the application read before more streams were added. Required only if its leases match
    /// several streams; the worker then fails to start and explains why. Default: null.</summary>
    public string? OriginalStream { get; init; }

    /// <summary>The source that lists the shards of the streams.</summary>
    public required IShardSource Shards { get; init; }

    /// <summary>
    /// How long a worker can go without a heartbeat before its leases are reassigned. Applies only when the namespace
    /// is created. 1 second to 1 hour. Default: null (the servers' setting, which defaults to 4 seconds).
    /// </summary>
    public TimeSpan? LeaseDuration { get; init; }

    /// <summary>This worker's capacity relative to the other workers. Must be above 0. Default: 1.</summary>
    public double Capacity { get; init; } = 1;

    /// <summary>Whether a shard waits until its parents are finished. If false, the records of one key can be processed
    /// out of order after a split or merge. Default: true.</summary>
    public bool ParentsFirst { get; init; } = true;

    /// <summary>Where an application without leases starts reading. Default: the oldest record.</summary>
    public Checkpoint InitialPosition { get; init; } = Checkpoint.TrimHorizon;

    /// <summary>The time that new leases record for <see cref="Checkpoint.AtTimestamp"/>.</summary>
    internal DateTimeOffset? InitialTimestamp { get; init; }

    /// <summary>What happens when a stream is deleted and re-created with the same name. Default: the new stream is
    /// read from its oldest record.</summary>
    public RecreatedStreamAction RecreatedStream { get; init; }

    /// <summary>How often one worker checks for shards that need a lease. This detects resharding that no worker
    /// noticed while reading. Each check costs one ListShards call per stream (the service allows 1,000 per second).
    /// Default: 2 seconds.</summary>
    public TimeSpan ShardSyncInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How often unneeded finished leases are deleted. Default: 5 minutes, as in the KCL.</summary>
    public TimeSpan CleanupInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How long a stopping worker waits for others to take its leases before it releases the rest at once.
    /// Default: 30 seconds, the generic host's shutdown timeout.</summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The maximum number of leases that are started or handed off concurrently. Default: 64.</summary>
    public int MaxHandoversAtOnce { get; init; } = 64;

    /// <summary>The clock for leases. Default: a monotonic clock that runs while the machine sleeps.</summary>
    public TimeProvider? TimeProvider { get; init; }

    /// <summary>The source of jitter, for the simulator. Null: the system's.</summary>
    internal Random? Dice { get; init; }

    /// <summary>How long a handoff waits for the processor, as with a lease table.</summary>
    internal TimeSpan HandoffTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The cap on this worker's leases.</summary>
    internal WorkerCap Cap { get; init; } = WorkerCap.None;

    /// <summary>The streams' keys, as the store found them when it started.</summary>
    internal LeaseKeys Keys
    {
        get => field ??= LeaseKeys.Fresh(Streams);
        set;
    }

    /// <summary>The same for the host of the session.</summary>
    internal ShardHostOptions ToHostOptions() => new()
    {
        Namespace = Namespace,
        Servers = [.. Servers],
        InstanceId = WorkerId,
        TakesRequests = false,
        Capacity = Capacity,
        Labels = Cap == WorkerCap.None ? [] : new Dictionary<string, string> { [WorkerCap.Label] = Cap.ToString() },
        MaxConcurrentHandlers = MaxHandoversAtOnce,
        DrainTimeout = DrainTimeout,
        DrainLinger = TimeSpan.Zero,
    };

    /// <summary>Checks them.
    /// <exception cref="ArgumentException">Lists everything that is wrong.</exception></summary>
    internal void Validate()
    {
        var errors = new OptionErrors();
        errors.AddRange(ShardHostOptionsValidator.Errors(ToHostOptions()));
        errors.Require(Streams.Count > 0, nameof(Streams), "must not be empty");
        if (LeaseDuration is { } duration)
            errors.InRange(duration, TimeSpan.FromSeconds(1), TimeSpan.FromHours(1), nameof(LeaseDuration));
        errors.Positive(ShardSyncInterval);
        errors.Positive(CleanupInterval);
        errors.Require(
            !InitialPosition.IsRecord && !InitialPosition.IsShardEnd, nameof(InitialPosition), "names a record");
        OptionErrors.ThrowIfAny(errors);
    }
}
