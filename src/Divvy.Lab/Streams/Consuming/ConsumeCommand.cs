using System.CommandLine;
using System.Globalization;
using Divvy.Commands.Logging;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Commands.Streams;
using Divvy.Commands.Streams.Leases;
using Divvy.Streams.Consuming;
using Divvy.Streams.Hosting;
using Divvy.Streams.Leases;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Lab.Streams.Consuming;

/// <summary><c>divvy stream consume</c>.</summary>
internal sealed class ConsumeCommand
{
    private const string BeginAnew = "begin-anew";
    private const string Refuse = "refuse";

    private static readonly TimeSpan rateEach = TimeSpan.FromSeconds(5);

    private readonly LeaseOptions leases = new();
    private readonly CapOptions cap = new(
        "The maximum number of leases of this worker. It is exceeded if a shard would otherwise not be read.");
    private readonly Option<string> worker = new("--worker", "-w")
    {
        Description = "The worker's name, unique among running workers.",
        HelpName = "ID",
        DefaultValueFactory = _ => string.Create(
            CultureInfo.InvariantCulture, $"{Environment.MachineName.ToLowerInvariant()}-{Environment.ProcessId}"),
    };
    private readonly Option<bool> parentsFirst = TypedOption.Value(
        "--process-parents-first", true, "true|false",
        "Make a shard wait until its parents are processed; false starts at once and can break the order of a key's "
        + "records.");
    private readonly Option<string> recreated = TypedOption.Text(
        "--recreated-stream", BeginAnew, $"{BeginAnew}|{Refuse}",
        "If the stream was deleted and re-created with the same name: read the new one from its oldest "
            + "record, or fail to start.");
    private readonly Option<Duration> leaseDuration = TypedOption.Duration(
        "--lease-duration", Duration.Seconds(10), "How long until a silent worker's leases are taken over.");
    private readonly Option<Duration> checkpoint = TypedOption.Duration(
        "--checkpoint-each", Duration.Seconds(1), "How often each shard is checkpointed.");
    private readonly Option<Duration> idle = TypedOption.Duration(
        "--idle", new Duration(TimeSpan.FromMilliseconds(250)), "The delay after an empty read.");
    private readonly Option<Duration> maxIdle = TypedOption.Duration(
        "--max-idle", Duration.Seconds(1), "The maximum delay between reads of an idle shard.");
    private readonly Option<Duration> batchTime = TypedOption.Duration(
        "--batch-time", new Duration(TimeSpan.Zero), "Simulated processing time per batch.");
    private readonly Option<Duration> yieldDelay = TypedOption.Duration(
        "--yield-delay", default, "Simulate taking this long to release a shard.");
    private readonly Option<string?> fanOut = TypedOption.Text(
        "--fan-out", "NAME",
        "Let the service push records to the consumer of this name (enhanced fan-out), which is "
            + "registered if it does not exist; emulators lack this feature, so records are polled there.");
    private readonly Option<string?> journal = TypedOption.Text(
        "--journal", "FILE", "Append every record and every change of a shard to this file, one line each.");
    private readonly Option<LogLevel> logLevel = LogLevelOption.Create();

    private ConsumeCommand() => recreated.AcceptOnlyFromAmong(BeginAnew, Refuse);

    public static Command Create(StreamVerb verb)
    {
        var consume = new ConsumeCommand();
        return verb.Create(
            "consume",
            "Run a worker: take leases, process records, and hand off on shutdown.",
            [
                consume.worker, .. consume.leases.All, consume.parentsFirst, consume.recreated, consume.leaseDuration,
                consume.checkpoint, consume.idle, consume.maxIdle, consume.fanOut, consume.batchTime, consume.journal,
                consume.cap.Max, consume.cap.EvenShare, consume.cap.Strict, consume.yieldDelay, consume.logLevel,
            ],
            consume.RunAsync);
    }

    private async Task<ExitCode> RunAsync(StreamCall call, CancellationToken stop)
    {
        var parsed = call.Parsed;
        var options = Read(call);
        if (new StreamConsumerOptionsValidator().Validate(null, options) is { Failed: true } wrong)
            throw new CommandException(ExitCode.Usage, wrong.FailureMessage);
        var (each, work) = (parsed.GetValue(checkpoint).Value, parsed.GetValue(batchTime).Value);
        var delay = parsed.GetValue(yieldDelay).Value;
        using var file = parsed.GetValue(journal) is { } path ? new ConsumeJournal(path) : null;
        var tally = new ConsumeTally(options.WorkerId, file);
        using var telemetry = TelemetryExport.Start();
        await using var services = new ServiceCollection()
            .AddLogging(logging => LogSetup.Configure(logging, parsed.GetValue(logLevel)))
            .BuildServiceProvider();
        var loggers = services.GetRequiredService<ILoggerFactory>();
        var logger = loggers.CreateLogger<ConsumeCommand>().Escaped();
        try
        {
            await using var running = new StreamWorker(
                options,
                LeaseStores.Create(options, call.Client, TimeProvider.System, loggers),
                call.Client,
                () => new ConsumeProcessor(tally, each, work, TimeProvider.System) { YieldDelay = delay },
                TimeProvider.System,
                loggers.CreateLogger<StreamWorker>().Escaped());
            await running.StartAsync(stop);
            logger.Consuming(
                options.WorkerId, call.Stream, options.ApplicationName, options.LeaseStore.ToString());
            await SayRateAsync(logger, tally, running, stop);
            logger.Leaving(options.WorkerId);
            await running.StopAsync(CancellationToken.None);
            return ExitCode.Ok;
        }
        catch (LeaseStoreException failure)
        {
            throw new CommandException(ExitCode.Unreachable, failure.Message, failure);
        }
        catch (ArgumentException failure)
        {
            throw new CommandException(ExitCode.Usage, failure.Message, failure);
        }
    }

    private StreamConsumerOptions Read(StreamCall call)
    {
        var parsed = call.Parsed;
        var options = leases.Read(parsed, call.Console, parsed.GetRequiredValue(worker), call.Stream);
        options.LeaseCap.Max = parsed.GetValue(cap.Max);
        options.LeaseCap.EvenShare = parsed.GetValue(cap.EvenShare);
        options.LeaseCap.Strict = parsed.GetValue(cap.Strict);
        options.ParentsFirst = parsed.GetValue(parentsFirst);
        options.RecreatedStream = parsed.GetValue(recreated) == Refuse
            ? RecreatedStreamAction.Refuse
            : RecreatedStreamAction.BeginAnew;
        options.FanOutConsumer = parsed.GetValue(fanOut);
        options.IdleTime = parsed.GetValue(idle).Value;
        options.MaxIdleTime = parsed.GetValue(maxIdle).Value;
        var duration = parsed.GetValue(leaseDuration).Value;
        if (options.LeaseStore == LeaseStoreKind.Distributor)
        {
            options.Distributor.LeaseDuration = duration;
            return options;
        }

        options.Table.LeaseDuration = duration;
        if (options.Table.PollInterval > duration / 4)
            options.Table.PollInterval = duration / 4;
        return options;
    }

    private static async Task SayRateAsync(
        ILogger logger, ConsumeTally tally, StreamWorker worker, CancellationToken stop)
    {
        long known = 0;
        try
        {
            while (true)
            {
                await Task.Delay(rateEach, stop);
                var records = tally.Records;
                logger.Rate((records - known) / rateEach.TotalSeconds, records, worker.Shards.Count);
                known = records;
            }
        }
        catch (OperationCanceledException)
        {
            // Told to stop.
        }
    }
}
