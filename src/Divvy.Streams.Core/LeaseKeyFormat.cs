namespace Divvy.Core.Streams;

/// <summary>The format of an application's lease keys, matching the two modes of the Java KCL.</summary>
public enum LeaseKeyFormat
{
    /// <summary>Each stream keeps its existing key format. A new application with one stream uses
    /// <see cref="SingleStream"/>; any other new stream uses <see cref="MultiStream"/>.</summary>
    AsFound,

    /// <summary>The shard's id; for one stream.</summary>
    SingleStream,

    /// <summary><c>account:stream:creationEpoch:shardId</c>.</summary>
    MultiStream,
}
