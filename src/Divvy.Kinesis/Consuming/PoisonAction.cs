namespace Divvy.Streams.Consuming;

/// <summary>What happens to a record that still fails after its last attempt.</summary>
public enum PoisonAction
{
    /// <summary>Keep retrying at the maximum backoff and report each failure. The shard waits and no record is lost, so
    /// processing resumes by itself after a downstream outage.</summary>
    Retry,

    /// <summary>Pass the record to <see cref="PoisonOptions.OnSkip"/>, report it, and skip it.</summary>
    Skip,

    /// <summary>Stop the shard at this record and report it. The worker keeps the lease so that the shard does not
    /// bounce between workers. Other shards continue. The next lease holder retries the record.</summary>
    StopShard,
}
