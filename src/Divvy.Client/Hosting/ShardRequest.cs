using System.Collections.Immutable;
using Divvy.Core.Identity;

namespace Divvy.Client.Hosting;

/// <summary>A request for admission to a shard.</summary>
/// <param name="Shard">The shard.</param>
/// <param name="Generation">The generation known to the router, or 0 if none.</param>
/// <param name="Revision">The record revision known to the router, or 0. A host that is behind waits for it.</param>
/// <param name="Forwarded">Whether another instance forwarded the request. It is not forwarded again.</param>
/// <param name="Nested">Whether a handler of this shard in this process sent the request. It is admitted even while the
/// shard is being released, because the release waits for that handler.</param>
/// <param name="MaxWait">The maximum queue time, or null for <see cref="ShardHostOptions.MaxQueueTime"/>.</param>
public readonly record struct ShardRequest(
    ShardId Shard,
    Generation Generation = default,
    Revision Revision = default,
    bool Forwarded = false,
    bool Nested = false,
    TimeSpan? MaxWait = null)
{
    /// <summary>The shards of this process whose handlers sent it.</summary>
    internal ImmutableArray<ShardId> Senders { get; init; } = [];

    /// <summary>The earliest stamp of the shards whose handlers wait for it (R28).</summary>
    internal long? Stamp { get; init; }

    /// <summary>The position of its key, if that is known.</summary>
    internal ulong? Position { get; init; }
}
