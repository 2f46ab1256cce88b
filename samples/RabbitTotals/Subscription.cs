using RabbitMQ.Stream.Client;

namespace RabbitTotals;

/// <summary>Reads one stream until its connection ends, or a message cannot be read.</summary>
/// <remarks>The client only logs what it cannot parse, decompress or verify, and continues. That would look like the
/// gap that a stored offset leaves, so this class is also the client's logger. The log names only the chunk of a
/// message, so the messages are counted from the chunk's start.</remarks>
/// <param name="start">The offset to subscribe at.</param>
/// <param name="first">The first offset to deliver. An earlier message may be unreadable.</param>
/// <param name="sink">Gets the messages.</param>
internal sealed class Subscription(long start, long first, IRecordSink<Message> sink) : ILogger
{
    private readonly TaskCompletionSource<long> ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long next;
    private string? parseError;

    /// <summary>Returns an earlier offset at which to subscribe again, or throws why reading has ended. It uses the raw
    /// consumer, because the other one would reconnect to a recreated stream.</summary>
    public async Task<long> RunAsync(StreamSystem system, string stream, CancellationToken cancellationToken)
    {
        var settings = new RawConsumerConfig(stream)
        {
            OffsetSpec = new OffsetTypeOffset((ulong)start),
            MessageHandler = (_, context, message) => ReceiveAsync(context, message),
            ConnectionClosedHandler = reason => Task.FromResult(Fail($"The connection was closed: {reason}")),
            MetadataHandler = _ => Task.FromResult(Fail("The stream was deleted or has moved.")),
        };
        var consumer = await system.CreateRawConsumer(settings, this);
        try
        {
            return await ended.Task.WaitAsync(cancellationToken);
        }
        finally
        {
            ended.TrySetCanceled(cancellationToken);
            await consumer.Close();
        }
    }

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    /// <summary>An unreadable message causes two entries: one with the cause, and then one with its chunk.</summary>
    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (!IsEnabled(logLevel))
            return;
        var text = formatter(state, exception);
        var values = state as IEnumerable<KeyValuePair<string, object?>> ?? [];
        if (parseError is null && text.StartsWith("Error while parsing message", StringComparison.Ordinal))
            parseError = exception?.Message ?? text;
        else if (parseError is not null && values.FirstOrDefault(one => one.Key == "ChunkId").Value is ulong chunk)
            CountUnreadable((long)chunk);
        else
            Fail($"{text} {exception?.Message}");
    }

    private Task ReceiveAsync(MessageContext context, Message message)
    {
        var offset = (long)context.Offset;
        if (parseError is not null)
            Fail($"A message before offset {offset} cannot be parsed: {parseError}");
        next = offset + 1;
        return ended.Task.IsCompleted || offset < first
            ? Task.CompletedTask
            : sink.WriteAsync(offset, context.Timestamp.Ticks, message).AsTask();
    }

    private void CountUnreadable(long chunk)
    {
        var offset = Math.Max(next, chunk);
        // The client hides the readable messages before the start, so they could not be counted.
        if (offset < start)
            ended.TrySetResult(chunk);
        else if (offset >= first)
            Fail($"The message at offset {offset} cannot be parsed: {parseError}");
        next = offset + 1;
        parseError = null;
    }

    private bool Fail(string reason) => ended.TrySetException(new IOException(reason));
}
