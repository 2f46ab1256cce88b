using System.Collections.Immutable;
using Divvy.Core.Identity;
using Divvy.Core.Keys;
using Google.Protobuf;

namespace Divvy.Client.Listing;

/// <summary>A shard to add to a listed namespace.</summary>
/// <param name="Shard">1 to 128 letters, digits, '-', '_', '.', ':'.</param>
public sealed record NewShard(ShardId Shard)
{
    /// <summary>The finished shards whose work this shard continues. An instance does not release this shard until it
    /// has dropped them. Do not set it for a shard that runs alongside its parents.</summary>
    public ImmutableArray<ShardId> Parents { get; init; } = [];

    /// <summary>An informational hash range. Keys are not routed to listed shards.</summary>
    public HashRange Range { get; init; } = HashRange.Full;

    /// <summary>The initial state, at most 16 KiB.</summary>
    public ReadOnlyMemory<byte> State { get; init; }

    internal Rpc.Sharding.ShardAddition ToMessage()
    {
        var message = new Rpc.Sharding.ShardAddition
        {
            Shard = Shard.Value,
            RangeStart = Range.Start,
            RangeEnd = Range.End,
            State = UnsafeByteOperations.UnsafeWrap(State),
        };
        message.Parents.AddRange(Parents.Select(parent => parent.Value));
        return message;
    }
}
