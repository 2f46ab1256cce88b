namespace Divvy.Client.Listing;

/// <summary>The outcome of writing a shard's state.</summary>
public enum StateWriteOutcome
{
    Written,

    /// <summary>The stored state is not the one that the write expected to replace.</summary>
    Changed,

    /// <summary>The writer does not own the shard, or not in that generation.</summary>
    Refused,
}
