using Divvy.Client.Hosting;
using Divvy.Client.Storage.Leases;
using Divvy.Core.Identity;
using Divvy.Core.Keys;

namespace Divvy.Client.Storage;

/// <summary>The shard for which an <see cref="IStateEngine"/> is called, and its owner's generation.</summary>
public sealed record ShardClaim(string Namespace, ShardId Shard, HashRange Range, Generation Generation)
{
    /// <summary>The epoch in which the shard is claimed. If that of a commit names a server's start, no other server
    /// stores the batch.</summary>
    internal Tenancy Tenancy { get; init; } = Tenancy.BeforeLeases;

    internal static ShardClaim Of(ShardContext shard) =>
        new(shard.Namespace, shard.Shard, shard.Range, shard.Generation);

    public override string ToString() => $"{Namespace}/{Shard} generation {Generation}";
}
