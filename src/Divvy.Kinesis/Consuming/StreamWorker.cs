using Divvy.Configuration;
using Divvy.Kinesis.Consuming;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;
using Microsoft.Extensions.Logging;

namespace Divvy.Streams.Consuming;

/// <summary>Reads one or more streams together with the other workers of an application. Holds the leases that its
/// store grants, and delivers each shard's records to a separate processor.</summary>
/// <remarks>
/// <para>To run it without a host, call <see cref="StartAsync"/>, later <see cref="StopAsync"/>, then
/// <see cref="DisposeAsync"/>. Owns the lease store it is given, not the Kinesis client.</para>
/// <para>The <see cref="ILeaseStore"/> assigns the leases, a state machine drives each shard, and all shards share one
/// memory limit (<see cref="StreamConsumerOptions.MaxBufferedBytes"/>).</para>
/// <para>Thread-safe.</para>
/// </remarks>
public sealed class StreamWorker : ILeaseHolder, IAsyncDisposable
{
    private readonly StreamConsumerOptions options;
    private readonly ILeaseStore leases;
    private readonly IKinesisClient kinesis;
    private readonly Func<IRecordProcessor> processors;
    private readonly TimeProvider time;
    private readonly ILogger logger;
    private readonly ReadGate gate;
    private readonly FanOutConsumers? fanOut;
    private readonly Lock guard = new();
    private readonly Dictionary<(string Stream, string Shard), ShardConsumer> consumers = [];
    private bool started;

    /// <param name="options">The consumer options, which are validated.</param>
    /// <param name="leases">The lease store. It is disposed with the worker.</param>
    /// <param name="kinesis">The Kinesis client. The caller disposes it.</param>
    /// <param name="processors">Creates a processor for each lease term. The worker disposes it.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">The logger.</param>
    /// <exception cref="ArgumentException">The options are invalid. The message lists every error.</exception>
    public StreamWorker(
        StreamConsumerOptions options,
        ILeaseStore leases,
        IKinesisClient kinesis,
        Func<IRecordProcessor> processors,
        TimeProvider time,
        ILogger<StreamWorker> logger)
    {
        ArgumentNullException.ThrowIfNull(options);
        OptionErrors.ThrowIfAny(StreamConsumerOptionsValidator.Errors(options));
        (this.options, this.leases, this.kinesis) = (options, leases, kinesis);
        this.processors = processors;
        this.time = time;
        this.logger = logger.Escaped();
        gate = new(options.MaxBufferedBytes, options.GetRecordsLimit, options.MaxReadsAtOnce);
        if (options.FanOutConsumer is { } name)
            fanOut = new(name, kinesis, time, ReportMissing);
    }

    /// <summary>The shards that this worker is processing, including those that it is releasing.</summary>
    public IReadOnlyList<ShardStatus> Shards
    {
        get
        {
            lock (guard)
                return [.. consumers.Values.Select(consumer => consumer.Status)];
        }
    }

    /// <summary>An upper bound on the bytes used by unprocessed records and reads in flight.</summary>
    public long HeldBytes => gate.Held;

    /// <summary>Starts acquiring leases.</summary>
    /// <exception cref="LeaseStoreException">The lease store cannot be used.</exception>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var (option, reason) in IneffectiveOptions.Find(options))
            SettingsReporter.LogIgnored(logger, LogLevel.Warning, option, reason);
        started = true;
        return leases.StartAsync(this, cancellationToken);
    }

    /// <summary>Hands off every shard: finishes work in progress, lets the processors checkpoint, and releases the
    /// leases. If the token is cancelled, the remaining leases are released without waiting for the
    /// processors.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (!started)
            return;
        started = false;
        try
        {
            await leases.StopAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await EndConsumersAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Stops immediately. Leases that are still held expire.</summary>
    public async ValueTask DisposeAsync()
    {
        await leases.DisposeAsync().ConfigureAwait(false);
        await EndConsumersAsync(CancellationToken.None).ConfigureAwait(false);
        fanOut?.Dispose();
    }

    void ILeaseHolder.Granted(LeaseTerm term)
    {
        var consumer = new ShardConsumer(term, leases, kinesis, fanOut, processors, gate, options, time, logger);
        lock (guard)
        {
            var predecessor = consumers.GetValueOrDefault((term.Stream, term.Shard));
            consumers[(term.Stream, term.Shard)] = consumer;
            consumer.Start(predecessor?.Completion ?? Task.CompletedTask, Forget);
        }
    }

    Task ILeaseHolder.YieldAsync(LeaseTerm term, CancellationToken forced) =>
        Find(term)?.YieldAsync(forced) ?? Task.CompletedTask;

    void ILeaseHolder.Lost(LeaseTerm term) => Find(term)?.Lose();

    private ShardConsumer? Find(LeaseTerm term)
    {
        lock (guard)
        {
            var consumer = consumers.GetValueOrDefault((term.Stream, term.Shard));
            return consumer?.Term == term ? consumer : null;
        }
    }

    private void Forget(ShardConsumer consumer)
    {
        var key = (consumer.Term.Stream, consumer.Term.Shard);
        lock (guard)
        {
            if (consumers.GetValueOrDefault(key) == consumer)
                consumers.Remove(key);
        }
    }

    private void ReportMissing(string stream, KinesisException failure) => ShardReports.Report(
        options,
        logger,
        new(
            ReportKind.FanOutMissing,
            stream,
            Shard: "",
            $"Stream {stream}: its service has no enhanced fan-out (emulators lack it); its records are polled"
                + " instead. Remove FanOutConsumer to poll without this report.",
            Record: null,
            failure));

    private async Task EndConsumersAsync(CancellationToken cancellationToken)
    {
        ShardConsumer[] left;
        lock (guard)
            left = [.. consumers.Values];
        foreach (var consumer in left)
            consumer.Lose();
        try
        {
            await Task.WhenAll(left.Select(consumer => consumer.Completion))
                .WaitAsync(options.StopTimeout, time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception late) when (late is TimeoutException or OperationCanceledException)
        {
            var running = left.Where(consumer => !consumer.Completion.IsCompleted);
            logger.StoppedWithCalls(
                options.WorkerId, string.Join(", ", running.Select(consumer => consumer.Term.Shard)));
        }
    }
}
