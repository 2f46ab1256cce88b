using System.Globalization;
using System.Text;
using Divvy.Core.Streams;
using Divvy.Streams.Consuming;
using Divvy.Streams.Hosting;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;
using Divvy.Streams.Leases.Distributed;
using Divvy.Streams.Tests.Kinesis;
using Divvy.Streams.Tests.Leases.Distributed;
using Divvy.TestKit.Kinesis;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Streams.Tests.Consuming.Fakes;

/// <summary>An application that reads a stream of the emulator, with its leases in either store. Its log has
/// <c>WORKER begins SHARD</c> and <c>record TEXT</c>.</summary>
internal sealed class StreamApplication : IAsyncDisposable
{
    private readonly EmulatorFixture emulators;
    private readonly LeaseCluster? cluster;
    private readonly string name = EmulatorFixture.NewName("application");
    private readonly List<StreamWorker> workers = [];
    private TaskCompletionSource mayGoOn = new();

    private StreamApplication(EmulatorFixture emulators, LeaseCluster? cluster)
    {
        (this.emulators, this.cluster) = (emulators, cluster);
        Kinesis = StreamFixtures.PatientClient(emulators.Kinesis);
        mayGoOn.SetResult();
    }

    public KinesisClient Kinesis { get; }

    public string Stream { get; } = EmulatorFixture.NewName("stream");

    /// <summary>What workers that join from now on read; null: <see cref="Stream"/>.</summary>
    public string[]? Streams { get; set; }

    public LeaseKeyFormat LeaseKeyFormat { get; set; }

    /// <summary>Where workers keep their table; null: at the emulator.</summary>
    public Uri? DynamoDb { get; set; }

    public EventLog Log { get; } = new();

    public StreamStart InitialPosition { get; set; }

    public RecreatedStreamAction RecreatedStream { get; set; }

    public static async Task<StreamApplication> CreateAsync(
        EmulatorFixture emulators, LeaseStoreKind store, int shards = 1)
    {
        var application = new StreamApplication(
            emulators, store == LeaseStoreKind.Distributor ? await LeaseCluster.StartAsync() : null);
        await application.CreateStreamAsync(shards);
        return application;
    }

    private async Task CreateStreamAsync(int shards)
    {
        await Kinesis.CreateStreamAsync(Stream, shards, default);
        await Kinesis.WaitUntilActiveAsync(Stream);
    }

    /// <summary>Deletes the stream and makes it again under its name, in another second: streams are told apart by
    /// that, and the emulator is faster than the service.</summary>
    public async Task MakeStreamAgainAsync(int shards)
    {
        var former = (await Kinesis.DescribeStreamAsync(Stream, default)).Created;
        do
        {
            await DeleteStreamAsync();
            await CreateStreamAsync(shards);
        }
        while ((await Kinesis.DescribeStreamAsync(Stream, default)).Created == former);
    }

    /// <summary>From now on processors keep what they are given, until <see cref="GoOn"/>: nothing is checkpointed.
    /// </summary>
    public void Hold() => mayGoOn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    public void GoOn() => mayGoOn.TrySetResult();

    /// <summary>A worker that takes part: it has compared shards and leases.</summary>
    public async Task<StreamWorker> JoinAsync(string id)
    {
        var options = new StreamConsumerOptions
        {
            ApplicationName = name,
            WorkerId = id,
            Streams = Streams ?? [Stream],
            InitialPosition = InitialPosition,
            RecreatedStream = RecreatedStream,
            IdleTime = TimeSpan.FromMilliseconds(20),
            MaxIdleTime = TimeSpan.FromMilliseconds(20),
        };
        options.Table.Endpoint = DynamoDb ?? emulators.DynamoDb;
        options.Table.LeaseKeyFormat = LeaseKeyFormat;
        options.Table.Region = "us-east-1";
        options.Table.Credentials = new Amazon.Runtime.BasicAWSCredentials("emulator", "emulator");
        options.Table.PollInterval = TimeSpan.FromMilliseconds(200);
        var worker = new StreamWorker(
            options,
            cluster is null
                ? LeaseStores.Create(options, Kinesis, TimeProvider.System, NullLoggerFactory.Instance)
                : new DistributedLeaseStore(Distributed(cluster, options), cluster.Channels, loggers: null),
            Kinesis,
            () => new RecordingProcessor(new EventLog(), new ProcessorScript
            {
                Checkpoints = true,
                Initialize = (start, _) =>
                {
                    Log.Add($"{id} begins {start.Shard}");
                    return Task.CompletedTask;
                },
                Process = async (batch, token) =>
                {
                    foreach (var record in batch.Records)
                        Log.Add($"record {record.Text()}");
                    await mayGoOn.Task.WaitAsync(token);
                },
            }),
            TimeProvider.System,
            NullLogger<StreamWorker>.Instance);
        workers.Add(worker);
        await worker.StartAsync(default);
        return worker;
    }

    /// <summary>Writes a record to the shard with this part of the keys: 0 is the lowest, 1 the end.</summary>
    public Task PutAsync(string text, double at = 0) => Kinesis.PutRecordAsync(
        Stream,
        new PutEntry("key", Encoding.UTF8.GetBytes(text), ((UInt128)(at * Math.Pow(2, 127)) * 2).ToString(
            CultureInfo.InvariantCulture)),
        default);

    /// <summary>Writes records until one is delivered: a reader at the newest record has begun.</summary>
    public async Task PutUntilDeliveredAsync(string text, double at = 0)
    {
        var delivered = Log.WaitForAsync(events => events.Contains($"record {text}"), $"record {text}");
        while (!delivered.IsCompleted)
        {
            await PutAsync(text, at);
            await Task.WhenAny(delivered, Task.Delay(50));
        }

        await delivered;
    }

    public async Task SplitAsync(string shard)
    {
        var keys = (await Kinesis.ListShardsAsync(Stream, default)).Single(one => one.Id == shard).HashKeys;
        await Kinesis.SplitShardAsync(Stream, shard, keys.Start + ((keys.End - keys.Start) / 2) + 1, default);
        await Kinesis.WaitUntilActiveAsync(Stream);
    }

    public async Task MergeAsync(string shard, string adjacent)
    {
        await Kinesis.MergeShardsAsync(Stream, shard, adjacent, default);
        await Kinesis.WaitUntilActiveAsync(Stream);
    }

    public async Task DeleteStreamAsync()
    {
        await Kinesis.DeleteStreamAsync(Stream, default);
        using var limit = new CancellationTokenSource(StreamFixtures.Patience);
        try
        {
            using var looks = new PeriodicTimer(StreamFixtures.LookInterval);
            while (await looks.WaitForNextTickAsync(limit.Token))
                await Kinesis.DescribeStreamAsync(Stream, limit.Token);
        }
        catch (StreamNotFoundException)
        {
            // Gone.
        }
    }

    public async ValueTask DisposeAsync()
    {
        GoOn();
        foreach (var worker in workers)
            await worker.DisposeAsync();
        if (cluster is not null)
            await cluster.DisposeAsync();
        Kinesis.Dispose();
    }

    private DistributedLeaseStoreOptions Distributed(LeaseCluster servers, StreamConsumerOptions options) => new()
    {
        Servers = [new Uri("http://127.0.0.1:1")],
        Namespace = name,
        WorkerId = options.WorkerId,
        Streams = [.. options.Streams.Select(stream => new StreamIdentity(stream) { IsUnidentified = options.Streams.Count > 1 })],
        Shards = Kinesis,
        InitialPosition = InitialPosition == StreamStart.Latest ? Checkpoint.Latest : Checkpoint.TrimHorizon,
        RecreatedStream = RecreatedStream,
        LeaseDuration = servers.Options(options.WorkerId).LeaseDuration,
        ShardSyncInterval = TimeSpan.FromMilliseconds(200),
    };
}
