namespace Divvy.Core.Streams;

/// <summary>The outcome of a conditional write.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum LeaseOutcome
{
    /// <summary>The write was applied.</summary>
    Applied,

    /// <summary>The row was not as expected, or is gone.</summary>
    Refused,

    /// <summary>The table reported that the write was not applied (throttled).</summary>
    NotWritten,

    /// <summary>There was no response: the write may have been applied, or may still be.</summary>
    Unknown,
}
