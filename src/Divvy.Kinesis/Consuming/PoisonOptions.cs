namespace Divvy.Streams.Consuming;

/// <summary>Options for records that the processor cannot process. A failed batch is retried as a whole. After its last
/// attempt, its records are delivered one at a time, and a record that fails all its attempts is poison. The records of
/// an aggregate that has keys of another shard are poison immediately, except that <see cref="PoisonAction.Retry"/>
/// delivers them to the processor like any others.</summary>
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

    /// <summary>A callback that receives each record before it is skipped, for example for a dead-letter queue. The
    /// record is not skipped while the callback throws. Default: null (the record is only reported).</summary>
    public Func<PoisonRecord, CancellationToken, ValueTask>? OnSkip { get; set; }
}
