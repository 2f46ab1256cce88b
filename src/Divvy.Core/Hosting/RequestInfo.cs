using System.Collections.Immutable;
using Divvy.Core.Identity;

namespace Divvy.Core.Hosting;

/// <summary>The routing information that a request carries (R16).</summary>
/// <param name="Shard">The shard its key belongs to.</param>
/// <param name="Generation">The generation in the router's table; 0: not known.</param>
/// <param name="Revision">The record revision in the router's table; 0: not known.</param>
/// <param name="Forwarded">Whether an instance forwarded it. It is not forwarded again.</param>
/// <param name="Nested">A handler of this very process and shard sent it: it runs here or fails at once (R13).</param>
/// <param name="DeadlineMs">Until when it may wait here, on the machine's clock.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct RequestInfo(
    ShardId Shard, Generation Generation, Revision Revision, bool Forwarded, bool Nested, long DeadlineMs)
{
    /// <summary>The shards of this process whose handlers sent it, one from within the other; default: none.</summary>
    public ImmutableArray<ShardId> Senders { get; init; } = [];

    /// <summary>The earliest stamp of the shards whose handlers wait for it (R28); null: none does.</summary>
    public long? Stamp { get; init; }

    /// <summary>The position of its key; null: not known.</summary>
    public ulong? Position { get; init; }
}
