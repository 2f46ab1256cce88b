using Divvy.Streams.Kinesis;

namespace Divvy.Streams.Consuming;

/// <summary>Thrown by a processor to identify the record that failed, so that the worker need not search for it. The
/// earlier records of the batch are delivered again without it, unless they were checkpointed.</summary>
/// <param name="record">A record of the batch.</param>
/// <param name="message">The error message.</param>
/// <param name="inner">The inner exception.</param>
public sealed class RecordFailedException(StreamRecord record, string message, Exception? inner = null)
    : Exception(message, inner)
{
    /// <summary>The record that failed.</summary>
    public StreamRecord Record { get; } = record;
}
