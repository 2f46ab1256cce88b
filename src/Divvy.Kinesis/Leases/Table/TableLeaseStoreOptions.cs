using Amazon.DynamoDBv2;
using Divvy.Core.Streams;
using Divvy.Streams.Core;
using Divvy.Streams.Kinesis;

namespace Divvy.Streams.Leases.Table;

/// <summary>Options for a <see cref="TableLeaseStore"/>.</summary>
public sealed class TableLeaseStoreOptions
{
    /// <summary>The name of the application and its lease table. Workers that share shards use the same name.</summary>
    public required string ApplicationName { get; init; }

    /// <summary>The worker's id, which must be unique among running workers. A worker that keeps its id across restarts
    /// gets its leases back immediately, unless they had a crash in the minute before.</summary>
    public required string WorkerId { get; init; }

    /// <summary>The streams whose shards are distributed among the workers. At least one is required. Each keeps its
    /// existing lease key format (<see cref="LeaseKeyFormat.AsFound"/>).</summary>
    public required IReadOnlyList<StreamIdentity> Streams { get; init; }

    /// <summary>The format of lease keys. The Java KCL supports only one format per table. If the table uses a
    /// different format, its leases are migrated, which requires all workers to be stopped. Default: the existing
    /// format.</summary>
    public LeaseKeyFormat LeaseKeyFormat { get; init; }

    /// <summary>The stream that the application read before more streams were added. Required only if its leases match
    /// several streams; the worker then fails to start and explains why. Default: null.</summary>
    public string? OriginalStream { get; init; }

    /// <summary>The source that lists the shards of the streams.</summary>
    public required IShardSource Shards { get; init; }

    /// <summary>The DynamoDB client, which the caller disposes. Turn off its retries (<c>MaxErrorRetry = 0</c>): the
    /// store retries by itself and knows which writes are not idempotent.</summary>
    public required IAmazonDynamoDB DynamoDb { get; init; }

    /// <summary>How long a worker can go without a heartbeat before others take its leases. The KCL calls this failover
    /// time. Must be the same on all workers, and at least 1 second. Default: 10 seconds, as in the KCL.</summary>
    public TimeSpan LeaseDuration { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How often the lease table is read. At most a quarter of the lease duration. Each read is one eventually
    /// consistent scan, which costs each worker 0.5 read units per 4 KB (about ten leases), and the same for the
    /// workers table. A table that is slow or has hundreds of leases is read less often. Default: 800 ms.</summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromMilliseconds(800);

    /// <summary>How long a live owner can take to hand off a lease. Default: 30 seconds, as in the KCL.</summary>
    public TimeSpan HandoffTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a stopping worker waits for others to request its leases before it releases the rest. Default:
    /// 5 seconds.</summary>
    public TimeSpan LeaveGrace { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The maximum number of leases of this worker, as long as others can hold the rest. Default: no
    /// limit.</summary>
    public int MaxLeasesPerWorker
    {
        get => Cap.Max;
        init => Cap = Cap with { Max = value };
    }

    /// <summary>The maximum number of leases requested from other workers at a time. Default: 10 (KCL: 1).</summary>
    public int MaxLeasesToStealAtOnce { get; init; } = 10;

    /// <summary>The maximum number of concurrent lease writes. Default: 32.</summary>
    public int MaxWritesAtOnce { get; init; } = 32;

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

    /// <summary>How often one worker checks for shards that need a lease. Default: 10 seconds, or 1 second if
    /// <see cref="ParentsFirst"/> is false, because nothing else then finds children before their parent
    /// ends.</summary>
    public TimeSpan? ShardSyncInterval { get; init; }

    /// <summary>How often unneeded finished leases are deleted. Default: 5 minutes, as in the KCL.</summary>
    public TimeSpan CleanupInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The clock for leases. Only its monotonic timestamps and its timers are used for them.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>The cap, of which <see cref="MaxLeasesPerWorker"/> is a part.</summary>
    internal WorkerCap Cap { get; init; } = WorkerCap.None;

    /// <summary>What the rules need of this.</summary>
    internal LeaseSettings Settings => new(WorkerId)
    {
        Duration = LeaseDuration,
        PollInterval = PollInterval,
        HandoffTimeout = HandoffTimeout,
        LeaveGrace = LeaveGrace,
        Cap = Cap,
        MaxAskedAtOnce = MaxLeasesToStealAtOnce,
        ParentsFirst = ParentsFirst,
    };

    internal TimeSpan SyncInterval => ShardSyncInterval ?? TimeSpan.FromSeconds(ParentsFirst ? 10 : 1);

    /// <summary>The streams' keys, as the store found them when it started.</summary>
    internal LeaseKeys Keys
    {
        get => field ??= LeaseKeys.Fresh(Streams);
        set;
    }

    /// <summary>Checks them.
    /// <exception cref="ArgumentException">Lists everything that is wrong.</exception></summary>
    internal void Validate()
    {
        var errors = new OptionErrors();
        errors.Require(!string.IsNullOrWhiteSpace(ApplicationName), nameof(ApplicationName), "must not be empty");
        errors.Require(!string.IsNullOrWhiteSpace(WorkerId), nameof(WorkerId), "must not be empty");
        errors.Require(Streams.Count > 0, nameof(Streams), "must not be empty");
        errors.Require(
            LeaseKeyFormat != LeaseKeyFormat.SingleStream || Streams.Count <= 1,
            nameof(LeaseKeyFormat),
            $"{LeaseKeyFormat} is for one stream");
        errors.AtLeast(LeaseDuration, TimeSpan.FromSeconds(1));
        errors.Positive(PollInterval);
        errors.Check(PollInterval, PollInterval <= LeaseDuration / 4, $"at most a quarter of {nameof(LeaseDuration)}");
        errors.Positive(MaxLeasesPerWorker);
        errors.Positive(MaxLeasesToStealAtOnce);
        errors.Positive(MaxWritesAtOnce);
        errors.Require(
            !InitialPosition.IsRecord && !InitialPosition.IsShardEnd, nameof(InitialPosition), "names a record");
        OptionErrors.ThrowIfAny(errors);
    }
}
