using Divvy.Streams.Kinesis;

namespace Divvy.Streams.Consuming;

/// <summary>Thrown by a processor to indicate that one record failed and the earlier records of the batch succeeded.
/// The worker then does not need to retry the records one at a time.</summary>
/// <param name="record">A record of the batch.</param>
/// <param name="message">The error message.</param>
/// <param name="inner">The inner exception.</param>
public sealed class RecordFailedException(StreamRecord record, string message, Exception? inner = null)
    : Exception(message, inner)
{
    /// <summary>The record that failed.</summary>
    public StreamRecord Record { get; } = record;
}
