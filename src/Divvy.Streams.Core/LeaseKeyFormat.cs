namespace Divvy.Core.Streams;

/// <summary>How the keys of an application's leases are made: the two modes of the Java KCL.</summary>
public enum LeaseKeyFormat
{
    /// <summary>Each stream keeps the keys that its leases have. An only stream of a new application gets those of
    /// <see cref="SingleStream"/>, every other one those of <see cref="MultiStream"/>.</summary>
    AsFound,

    /// <summary>The shard's id; for one stream.</summary>
    SingleStream,

    /// <summary><c>account:stream:creationEpoch:shardId</c>.</summary>
    MultiStream,
}
