namespace Divvy.Streams.Consuming;

/// <summary>The kinds of problems that a worker reports in addition to its logs and metrics.</summary>
public enum ReportKind
{
    /// <summary>A record failed all its attempts and is still being retried.</summary>
    RecordFailing,

    /// <summary>A record was skipped.</summary>
    RecordSkipped,

    /// <summary>The shard stopped at a record and waits for another holder, or for the end of a quarantine.</summary>
    ShardStopped,

    /// <summary>A processor call has run for longer than <see cref="StreamConsumerOptions.ProcessorLimit"/>.</summary>
    ProcessorHangs,

    /// <summary>A processor call is still running although its token was cancelled.</summary>
    CancellationIgnored,

    /// <summary>The processor threw in a call other than record processing, or its lease cannot be written.</summary>
    ProcessorFailed,

    /// <summary>The shard cannot be read. The read is retried.</summary>
    ReadFailing,

    /// <summary>The stream does not exist. The worker checks for it periodically.</summary>
    StreamMissing,

    /// <summary>The shard no longer exists: its unread records are past the stream's retention period.</summary>
    ShardMissing,

    /// <summary>The service does not support enhanced fan-out, so the worker polls for records.</summary>
    FanOutMissing,

    /// <summary>An aggregate has records of another shard. <see cref="PoisonOptions"/> determines what happens to
    /// those. Reported once per lease term.</summary>
    AggregateMisplaced,
}
