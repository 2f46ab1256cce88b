using Divvy.Streams.Kinesis;

namespace Divvy.Streams.Consuming;

/// <summary>A batch of records to process. Immutable.</summary>
public sealed class ProcessorBatch
{
    /// <summary>The stream's name or ARN, as in the options.</summary>
    public required string Stream { get; init; }

    /// <summary>The shard's id.</summary>
    public required string Shard { get; init; }

    /// <summary>The records in shard order, with aggregates unpacked. Never empty.</summary>
    public required IReadOnlyList<StreamRecord> Records { get; init; }

    /// <summary>How far reading lags behind the newest record of the shard.</summary>
    public required TimeSpan BehindLatest { get; init; }

    /// <summary>The attempt number: 1 for the first delivery, higher for retries.</summary>
    public required int Attempt { get; init; }

    /// <summary>Writes checkpoints for the shard.</summary>
    public required ICheckpointer Checkpointer { get; init; }
}
