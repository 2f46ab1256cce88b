namespace Divvy.Coordination.Monitoring;

/// <summary>How far a partition of a source has been read into entities.</summary>
/// <param name="Source">The source.</param>
/// <param name="Partition">Empty: an instance cannot list the partitions.</param>
/// <param name="Offset">The checkpoint.</param>
/// <param name="Backlog">About how many offsets are left.</param>
/// <param name="Problem"><c>unavailable</c>, <c>blocked</c>, <c>replaced</c>, <c>expired</c>, <c>unreadable</c> or
/// <c>uncertain</c>. Null: it is being read.</param>
/// <param name="Since">When the problem began.</param>
internal sealed record PartitionView(
    string Source, string Partition, long Offset, long Backlog, string? Problem, DateTimeOffset? Since)
{
    /// <summary>Whether it stays stopped until somebody acts.</summary>
    public bool NeedsOperator() => Problem is "replaced" or "expired" or "unreadable" or "uncertain";
}
