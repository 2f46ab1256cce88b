using System.Globalization;
using Amazon.Kinesis;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;
using Divvy.Streams.Sdk;

namespace Divvy.Streams.Consuming;

/// <summary>Options for a worker that reads streams. They are read once, when the worker is created.</summary>
public sealed class StreamConsumerOptions
{
    /// <summary>The name shared by all workers that divide the shards among themselves. It is also the name of the
    /// lease table.</summary>
    public string ApplicationName { get; set; } = "";

    /// <summary>The worker's unique id within the application. Default: machine name and process id.</summary>
    public string WorkerId { get; set; } =
        string.Create(
            CultureInfo.InvariantCulture, $"{Environment.MachineName.ToLowerInvariant()}-{Environment.ProcessId}");

    /// <summary>The names of the streams to read, or their ARNs, which streams of other accounts need. At least one is
    /// required.</summary>
    public IList<string> Streams { get; set; } = [];

    /// <summary>The stream that the application read before more streams were added. Required only if its leases match
    /// several streams; the worker then fails to start and explains why. Default: null.</summary>
    public string? OriginalStream { get; set; }

    /// <summary>The Kinesis client options for a hosted consumer (<c>AddStreamConsumer</c>).</summary>
    public KinesisClientOptions Kinesis { get; set; } = new();

    /// <summary>Where leases are stored. Default: the Java KCL's DynamoDB table.</summary>
    public LeaseStoreKind LeaseStore { get; set; } = LeaseStoreKind.Table;

    /// <summary>The lease table options, used with <see cref="LeaseStoreKind.Table"/>.</summary>
    public TableOptions Table { get; } = new();

    /// <summary>The distributor options, used with <see cref="LeaseStoreKind.Distributor"/>.</summary>
    public DistributorOptions Distributor { get; } = new();

    /// <summary>The cap on this worker's leases, with either lease store.</summary>
    public LeaseCapOptions LeaseCap { get; } = new();

    /// <summary>Where reading starts in the shards that exist when the application first starts. Later child shards
    /// start at their oldest record, or at <see cref="InitialTimestamp"/> if nothing has been processed yet. Default:
    /// <see cref="StreamStart.TrimHorizon"/>, which skips no records.</summary>
    public StreamStart InitialPosition { get; set; } = StreamStart.TrimHorizon;

    /// <summary>The time at which reading starts with <see cref="StreamStart.AtTimestamp"/>.</summary>
    public DateTimeOffset? InitialTimestamp { get; set; }

    /// <summary>What happens when a stream is deleted and re-created with the same name. Default:
    /// <see cref="RecreatedStreamAction.BeginAnew"/>, which reads the new stream from its oldest record.</summary>
    public RecreatedStreamAction RecreatedStream { get; set; }

    /// <summary>Whether a shard waits until its parent shards are fully processed. If false, the records of one key can
    /// be processed out of order after a split or merge. Default: true.</summary>
    public bool ParentsFirst { get; set; } = true;

    /// <summary>The memory limit, across all shards of the worker, for unprocessed records and reads in flight. One
    /// response (up to 10 MB) can exceed it. At least 4 MiB. Default: 16 MiB.</summary>
    public long MaxBufferedBytes { get; set; } = 16L << 20;

    /// <summary>The maximum number of records per read. 1 to 10,000. Default: 10,000, the service limit.</summary>
    public int GetRecordsLimit { get; set; } = 10_000;

    /// <summary>The maximum number of concurrent reads across all shards of the worker. At least 1. Default: 8. At 20
    /// ms per read, that serves 80 shards at the service limit of five reads per second, and keeps hundreds of shards
    /// that start together from flooding the service, or an emulator that also stores the leases.</summary>
    public int MaxReadsAtOnce { get; set; } = 8;

    /// <summary>The name of the enhanced fan-out consumer to which the service pushes records. It is registered on each
    /// stream at first use, is never removed, and is billed by the hour. Use one name per application. For streams of
    /// other accounts, list the ARNs of their consumers, separated by commas. Default: null
    /// (the worker polls, and shares the stream's read limits with all other polling readers).</summary>
    public string? FanOutConsumer { get; set; }

    /// <summary>The delay after a read that returns no records. While a shard stays idle, the delay grows up to
    /// <see cref="MaxIdleTime"/>; it is at least three times the duration of the read. Default: 250 ms, because the
    /// service allows five reads per second per shard across all readers.</summary>
    public TimeSpan IdleTime { get; set; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The maximum delay between reads of an idle shard, which bounds how long a new record goes unnoticed. At
    /// or below <see cref="IdleTime"/>, the delay does not grow. Default: 1 second.</summary>
    public TimeSpan MaxIdleTime { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>The minimum interval between reads of a shard that has a backlog. After a large response, it grows to
    /// stay within the shard's 2 MiB per second. Zero disables pacing, for emulators. Default: 200 ms, the service
    /// limit.</summary>
    public TimeSpan ReadInterval { get; set; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The delay before the first retry of a failed read. It doubles up to <see cref="MaxReadBackoff"/>.
    /// Default: 100 ms.</summary>
    public TimeSpan FirstReadBackoff { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The maximum delay between retries of a failed read. Default: 5 seconds.</summary>
    public TimeSpan MaxReadBackoff { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The minimum interval between automatic checkpoints of a shard. If set, the worker checkpoints after
    /// batches and at a handoff. Zero checkpoints after every batch. Default: null (the processor
    /// checkpoints).</summary>
    public TimeSpan? AutoCheckpoint { get; set; }

    /// <summary>How long a processor call can run before it is reported as hung. The report recurs at this interval.
    /// The call is not aborted, because two calls could then run at once. Default: 60 seconds.</summary>
    public TimeSpan ProcessorLimit { get; set; } = TimeSpan.FromSeconds(60);

    /// <summary>How long a processor call can continue after cancellation before it is reported. Also how long a
    /// reacquired shard waits for a call from its previous lease term. Default: 10 seconds.</summary>
    public TimeSpan CancellationGrace { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a stopping worker waits for its processors after it releases its leases. Default: 30 seconds,
    /// the generic host's shutdown timeout.</summary>
    public TimeSpan StopTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>The options for records that cannot be processed.</summary>
    public PoisonOptions Poison { get; } = new();

    /// <summary>A callback for every report, in addition to logs and metrics. It must not block.</summary>
    public Action<ConsumerReport>? OnReport { get; set; }

    /// <summary>Makes the client that <see cref="UseKinesis"/> asked for.</summary>
    internal Func<IKinesisClient>? OwnKinesis { get; private set; }

    /// <summary>Makes a hosted consumer (<c>AddStreamConsumer</c>) use an AWS SDK client instead of the one that
    /// <see cref="Kinesis"/> describes; see <see cref="SdkKinesisClient"/>. The lease table uses the client's region
    /// unless one is set.</summary>
    /// <param name="client">The AWS SDK client. The caller disposes it.</param>
    public void UseKinesis(IAmazonKinesis client)
    {
        ArgumentNullException.ThrowIfNull(client);
        OwnKinesis = () => new SdkKinesisClient(client);
        Kinesis.Region ??= client.Config?.AuthenticationRegion ?? client.Config?.RegionEndpoint?.SystemName;
    }
}
