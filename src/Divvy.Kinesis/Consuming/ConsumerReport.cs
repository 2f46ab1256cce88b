using Divvy.Streams.Kinesis;

namespace Divvy.Streams.Consuming;

/// <summary>A problem with one shard that needs attention.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="Stream">The stream's name.</param>
/// <param name="Shard">The shard's id.</param>
/// <param name="Message">A description of what happened, to which record, and the consequence.</param>
/// <param name="Record">The affected record, the first record of the batch in progress, or null.</param>
/// <param name="Failure">The exception, or null if none was thrown.</param>
public sealed record ConsumerReport(
    ReportKind Kind, string Stream, string Shard, string Message, StreamRecord? Record, Exception? Failure);
