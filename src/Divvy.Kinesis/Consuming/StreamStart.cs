namespace Divvy.Streams.Consuming;

/// <summary>Where reading starts in a shard that has no checkpoint.</summary>
public enum StreamStart
{
    /// <summary>At the oldest retained record.</summary>
    TrimHorizon,

    /// <summary>After the record that is the newest when the application first starts. The leases record that time,
    /// so nothing is skipped when one moves.</summary>
    Latest,

    /// <summary>At the first record at or after a given time.</summary>
    AtTimestamp,
}
