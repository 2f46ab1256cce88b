namespace Divvy.Core.Planning;

/// <summary>When shards are split and merged.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReshapePolicy
{
    /// <summary>The initial number of equal ranges. Merging does not go below it.</summary>
    public required int LeastShards { get; init; }

    /// <summary>The number that the namespace has been told to grow to. Merging does not undo that.</summary>
    internal int? GrowsTo { get; init; }

    /// <summary>The multiple of the average shard load at which a shard is split; 0 disables splitting and merging.
    /// Default: 3. Two neighbors are merged only if together they carry at most half of that, so that a split is not
    /// undone immediately.</summary>
    public double SplitAt { get; init; } = 3;

    /// <summary>How long neighbours must have been cold before they are merged. Default: 1 min.</summary>
    public long MergeAfterMs { get; init; } = 60_000;

    /// <summary>How the load is measured.</summary>
    public PlannerPolicy Weights { get; init; } = new();
}
