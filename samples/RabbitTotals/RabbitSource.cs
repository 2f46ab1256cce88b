using RabbitMQ.Stream.Client;

namespace RabbitTotals;

/// <summary>A RabbitMQ super stream as a source. Each of its streams is a partition.</summary>
/// <remarks>A stream has no identifier, and its offsets start again when it is recreated. The time at which the broker
/// has stored a record is therefore its stamp. The broker does not wait for its disk, so a crash can also take the
/// newest records away.</remarks>
public sealed class RabbitSource(StreamSystemConfig config, string superStream)
    : IRecordSource<Message>, IAsyncDisposable
{
    private readonly Lock gate = new();
    private Task<StreamSystem>? connecting;

    /// <summary>A system that has connected once reconnects by itself.</summary>
    public Task<StreamSystem> ConnectAsync()
    {
        lock (gate)
        {
            if (connecting is null or { IsFaulted: true })
                connecting = StreamSystem.Create(config);
            return connecting;
        }
    }

    public async Task<IReadOnlyList<string>> ListPartitionsAsync(CancellationToken cancellationToken)
    {
        var system = await ConnectAsync();
        return await system.QueryPartition(superStream);
    }

    public async Task<PartitionInfo> DescribeAsync(string partition, CancellationToken cancellationToken)
    {
        var system = await ConnectAsync();
        var stats = await system.StreamStats(partition);
        try
        {
            // The broker tells only where its newest chunk of records begins.
            return new((long)stats.FirstOffset(), (long)stats.CommittedChunkId() + 1);
        }
        catch (OffsetNotFoundException)
        {
            return new(First: 0, End: 0);
        }
    }

    /// <summary>It uses the raw consumer, because the other one would reconnect to a recreated stream.</summary>
    public async Task ReadAsync(
        string partition, long offset, IRecordSink<Message> sink, CancellationToken cancellationToken)
    {
        var ended = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var settings = new RawConsumerConfig(partition)
        {
            OffsetSpec = new OffsetTypeOffset((ulong)offset),
            MessageHandler = (_, context, message) => ended.Task.IsCompleted
                ? Task.CompletedTask
                : sink.WriteAsync((long)context.Offset, context.Timestamp.Ticks, message).AsTask(),
            ConnectionClosedHandler = reason => EndAsync($"The connection was closed: {reason}"),
            MetadataHandler = _ => EndAsync("The stream was deleted or has moved."),
        };
        var system = await ConnectAsync();
        var consumer = await system.CreateRawConsumer(settings, new ErrorLog(ended));
        try
        {
            throw new IOException(await ended.Task.WaitAsync(cancellationToken));
        }
        finally
        {
            await consumer.Close();
        }

        Task EndAsync(string reason)
        {
            ended.TrySetResult(reason);
            return Task.CompletedTask;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (connecting is { IsCompletedSuccessfully: true })
            await (await connecting).DisposeAsync();
    }

    /// <summary>The client only logs a message or chunk that it cannot parse, decompress or verify, and continues with
    /// the next. That would look like the gap that a stored offset leaves, so an error ends the read.</summary>
    private sealed class ErrorLog(TaskCompletionSource<string> ended) : ILogger
    {
        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
                ended.TrySetResult($"{formatter(state, exception)} {exception?.Message}");
        }
    }
}
