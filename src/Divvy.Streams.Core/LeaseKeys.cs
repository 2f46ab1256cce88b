namespace Divvy.Core.Streams;

/// <summary>Which lease keys each stream of an application has. Immutable.</summary>
/// <param name="Streams">The streams, as keys name them.</param>
/// <param name="Plain">The one of them whose keys are its shards' ids; null: none.</param>
internal sealed record LeaseKeys(IReadOnlyList<StreamIdentity> Streams, StreamIdentity? Plain)
{
    /// <summary>Those of an application that has no leases yet.</summary>
    public static LeaseKeys Fresh(IReadOnlyList<StreamIdentity> streams) =>
        new(streams, streams is [var only] ? only : null);

    public static bool IsPlain(string leaseKey) => !leaseKey.Contains(':', StringComparison.Ordinal);

    /// <summary>The lease key of a shard of one of the streams.</summary>
    public string KeyOf(StreamIdentity stream, string shard) => stream.LeaseKey(shard, stream != Plain);

    /// <summary>The stream of a lease; null: a foreign one's.</summary>
    public StreamIdentity? StreamOf(string leaseKey) =>
        IsPlain(leaseKey) ? Plain : Streams.FirstOrDefault(stream => stream != Plain && stream.Owns(leaseKey));
}
