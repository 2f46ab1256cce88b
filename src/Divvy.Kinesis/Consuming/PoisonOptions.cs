namespace Divvy.Streams.Consuming;

/// <summary>Options for records that the processor cannot process. A failed batch is retried as a whole. After its last
/// attempt, its records are delivered one at a time, and a record that fails all its attempts is poison. A record of an
/// aggregate whose key belongs to another shard is poison immediately, except that <see cref="PoisonAction.Retry"/>
/// delivers it like any other. <see cref="SkipMisplaced"/> overrides that.</summary>
public sealed class PoisonOptions
{
    /// <summary>How many attempts a failing batch, and then each of its records, gets. At least 1. Default:
    /// 5.</summary>
    public int MaxAttempts { get; set; } = 5;

    /// <summary>The delay before the first retry of failed records. It doubles up to <see cref="MaxBackoff"/>. Default:
    /// 100 ms.</summary>
    public TimeSpan FirstBackoff { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The maximum delay between retries of failed records. Default: 10 seconds.</summary>
    public TimeSpan MaxBackoff { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>What happens to a record that still fails after its last attempt. Default:
    /// <see cref="PoisonAction.Retry"/>, which never loses a record.</summary>
    public PoisonAction Action { get; set; } = PoisonAction.Retry;

    /// <summary>Whether a record of an aggregate is skipped if its key belongs to another shard, whatever
    /// <see cref="Action"/> is. Set it if all aggregates come from the Kinesis Producer Library, which writes such a
    /// record again. With another producer it loses the record. Default: false.</summary>
    public bool SkipMisplaced { get; set; }

    /// <summary>A callback that receives each record before it is skipped, for example for a dead-letter queue. The
    /// record is not skipped while the callback throws. Default: null (the record is only reported).</summary>
    public Func<PoisonRecord, CancellationToken, ValueTask>? OnSkip { get; set; }

    /// <summary>What happens to a record whose key belongs to another shard.</summary>
    internal PoisonAction MisplacedAction => SkipMisplaced ? PoisonAction.Skip : Action;
}
