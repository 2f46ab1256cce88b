using Divvy.Streams.Consuming;
using Divvy.Streams.Hosting;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;
using Divvy.Streams.Tests.Consuming.Fakes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Divvy.Streams.Tests.Hosting;

public sealed class StreamConsumerHostingTests
{
    private static readonly string Shard = FakeKinesisClient.Id(0);

    [Fact]
    public async Task Host_StartsAndStops_ProcessesInAScopeOfTheShardAndHandsOver()
    {
        using var kinesis = new FakeKinesisClient(TimeProvider.System);
        kinesis.Create("orders", 1);
        var record = kinesis.Put("orders", Shard, "a");
        var leases = new FakeLeaseStore();
        var log = new EventLog();
        using var host = Build(kinesis, leases, log);
        await host.StartAsync();

        leases.Grant("orders", Shard);
        await log.WaitForAsync("a");
        await host.StopAsync();

        log.Events.ShouldBe(["scope begins", "a", "shutdown", "scope ends"]);
        leases.Lease(Shard).Checkpoint.SequenceNumber.ShouldBe(record.SequenceNumber);
    }

    [Fact]
    public async Task Host_BatchFails_RetriesItInANewScope()
    {
        using var kinesis = new FakeKinesisClient(TimeProvider.System);
        kinesis.Create("orders", 1);
        kinesis.Put("orders", Shard, "flaky");
        var leases = new FakeLeaseStore();
        var log = new EventLog();
        using var host = Build(kinesis, leases, log);
        await host.StartAsync();

        leases.Grant("orders", Shard);
        await log.WaitForAsync("flaky");

        log.Events.ShouldBe(["scope begins", "scope ends", "scope begins", "flaky"]);
    }

    [Fact]
    public async Task Host_OptionsWrong_DoesNotStartAndSaysEverything()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLogging();
        builder.Services.AddStreamConsumer<LoggingProcessor>(options => options.IdleTime = TimeSpan.Zero);
        using var host = builder.Build();

        var refused = await Should.ThrowAsync<OptionsValidationException>(() => host.StartAsync());

        refused.Failures.Select(failure => failure.Split(':')[0]).ShouldBe(["ApplicationName", "Streams", "IdleTime"]);
    }

    [Fact]
    public void AddStreamConsumer_WithoutCode_TakesItsOptionsFromTheConfiguration()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["Divvy:Consumer:ApplicationName"] = "billing",
            ["Divvy:Consumer:Streams:0"] = "orders",
            ["Divvy:Consumer:Kinesis:Endpoint"] = "http://127.0.0.1:4567",
            ["Divvy:Consumer:Table:MaxLeasesPerWorker"] = "7",
            ["Divvy:Consumer:LeaseCap:Max"] = "7",
            ["Divvy:Consumer:LeaseCap:EvenShare"] = "true",
            ["Divvy:Consumer:LeaseCap:Strict"] = "true",
        }).Build();
        using var provider = new ServiceCollection().AddSingleton<IConfiguration>(configuration)
            .AddStreamConsumer<LoggingProcessor>().BuildServiceProvider();
        var options = provider.GetRequiredService<IOptionsMonitor<StreamConsumerOptions>>()
            .Get(typeof(LoggingProcessor).FullName);

        (options.ApplicationName, options.Streams.Single(), options.Table.MaxLeasesPerWorker).ShouldBe(("billing", "orders", 7));
        (options.LeaseCap.Max, options.LeaseCap.EvenShare, options.LeaseCap.Strict).ShouldBe((7, true, true));
        options.Kinesis.Endpoint.ShouldBe(new Uri("http://127.0.0.1:4567"));
    }

    [Fact]
    public void AddStreamConsumer_SameProcessorTwice_IsRefused()
    {
        var services = new ServiceCollection();
        services.AddStreamConsumer<LoggingProcessor>(_ => { });

        Should.Throw<InvalidOperationException>(() => services.AddStreamConsumer<LoggingProcessor>(_ => { }));
    }

    [Theory]
    [InlineData("TRIM_HORIZON", StreamStart.TrimHorizon)]
    [InlineData("AT_TIMESTAMP", StreamStart.AtTimestamp)]
    [InlineData("at-timestamp", StreamStart.AtTimestamp)]
    [InlineData("LATEST", StreamStart.Latest)]
    public void AddStreamConsumer_PositionAsTheKclSpellsIt_IsRead(string text, StreamStart expected)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["Divvy:Consumer:ApplicationName"] = "billing",
            ["Divvy:Consumer:Streams"] = "orders",
            ["Divvy:Consumer:InitialPosition"] = text,
            ["Divvy:Consumer:InitialTimestamp"] = "2030-01-31T12:00:00Z",
        }).Build();
        using var provider = new ServiceCollection().AddSingleton<IConfiguration>(configuration)
            .AddStreamConsumer<LoggingProcessor>().BuildServiceProvider();

        provider.GetRequiredService<IOptionsMonitor<StreamConsumerOptions>>().Get(typeof(LoggingProcessor).FullName)
            .InitialPosition.ShouldBe(expected);
    }

    [Theory]
    [InlineData("billing", "first", "refunds", true)]
    [InlineData("billing", "first", "orders", true)]
    [InlineData("billing", "second", "refunds", true)]
    [InlineData("billing", "second", "orders", false)]
    [InlineData("refunding", "first", "refunds", false)]
    public async Task AddStreamConsumer_SecondProcessor_IsRejectedIfItWouldTakeTheLeasesOfTheFirst(
        string application, string worker, string stream, bool isRejected)
    {
        var services = new ServiceCollection().AddLogging();
        services.AddStreamConsumer<LoggingProcessor>(options => Configure(options, "billing", "first", "orders"));
        services.AddStreamConsumer<RecordingProcessor>(options => Configure(options, application, worker, stream));
        await using var provider = services.BuildServiceProvider();

        var failure = Record.Exception(() => provider.GetServices<IHostedService>());

        if (isRejected)
            failure.ShouldBeOfType<OptionsValidationException>().Message.ShouldContain("LoggingProcessor and RecordingProcessor");
        else
            failure.ShouldBeNull();

        static void Configure(StreamConsumerOptions options, string application, string worker, string stream)
        {
            options.ApplicationName = application;
            options.WorkerId = worker;
            options.Streams = [stream];
            options.Kinesis = KinesisClientOptions.ForEmulator(new Uri("http://127.0.0.1:1"));
            options.Table.Endpoint = options.Kinesis.Endpoint;
        }
    }

    private static IHost Build(FakeKinesisClient kinesis, FakeLeaseStore leases, EventLog log)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLogging();
        builder.Services.AddSingleton(log);
        builder.Services.AddScoped<ShardScope>();
        builder.Services.AddKeyedSingleton<IKinesisClient>(typeof(LoggingProcessor), kinesis);
        builder.Services.AddKeyedSingleton<ILeaseStore>(typeof(LoggingProcessor), leases);
        builder.Services.AddStreamConsumer<LoggingProcessor>(options =>
        {
            options.ApplicationName = "billing";
            options.Streams = ["orders"];
        });
        return builder.Build();
    }

    private sealed class ShardScope : IDisposable
    {
        private readonly EventLog log;

        public ShardScope(EventLog log)
        {
            this.log = log;
            log.Add("scope begins");
        }

        public void Dispose() => log.Add("scope ends");
    }

    private sealed class LoggingProcessor(EventLog log, ShardScope scope) : IRecordProcessor
    {
        public ShardScope Scope { get; } = scope;

        public Task InitializeAsync(ShardStart start, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task ProcessAsync(ProcessorBatch batch, CancellationToken cancellationToken)
        {
            if (batch.Attempt == 1 && RecordingProcessor.TextOf(batch.Records[0]) == "flaky")
                throw new TimeoutException();
            foreach (var record in batch.Records)
                log.Add(RecordingProcessor.TextOf(record));
            return Task.CompletedTask;
        }

        public Task LeaseLostAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task ShardEndedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken) =>
            Task.CompletedTask;

        public async Task ShutdownRequestedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken)
        {
            log.Add("shutdown");
            await checkpointer.CheckpointAsync(cancellationToken);
        }
    }
}
