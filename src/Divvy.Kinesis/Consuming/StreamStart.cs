namespace Divvy.Streams.Consuming;

/// <summary>Where reading starts in a shard that has no checkpoint.</summary>
public enum StreamStart
{
    /// <summary>At the oldest retained record.</summary>
    TrimHorizon,

    /// <summary>After the newest record. Until the shard's first checkpoint, each new holder starts after the record
    /// that is then the newest.</summary>
    Latest,

    /// <summary>At the first record at or after a given time.</summary>
    AtTimestamp,
}
