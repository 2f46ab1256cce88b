using Divvy.Core.Streams;

namespace Divvy.Streams.Consuming;

/// <summary>Describes the shard that a processor is about to process.</summary>
public sealed class ShardStart
{
    /// <summary>The stream's name or ARN, as in the options.</summary>
    public required string Stream { get; init; }

    /// <summary>The shard's id.</summary>
    public required string Shard { get; init; }

    /// <summary>The worker that holds it.</summary>
    public required string Worker { get; init; }

    /// <summary>The lease keys of the parent shards. Empty for an original shard.</summary>
    public IReadOnlyList<string> Parents { get; init; } = [];

    /// <summary>Where reading starts: after this record, or at an initial position.</summary>
    public required Checkpoint Checkpoint { get; init; }

    /// <summary>A checkpoint that an earlier holder announced but did not write, or null.</summary>
    public Checkpoint? Pending { get; init; }

    /// <summary>The state that was announced with the pending checkpoint.</summary>
    public ReadOnlyMemory<byte> PendingState { get; init; }

    /// <summary>A fencing token that increases with every change of owner. Include it in writes to other systems, and
    /// have them reject lower values.</summary>
    public long Fence { get; init; }

    /// <summary>Cancelled when the lease ends for any reason, or another processor takes this one's place.</summary>
    public CancellationToken LeaseEnded { get; init; }
}
