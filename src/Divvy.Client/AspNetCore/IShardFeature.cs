using Divvy.Core.Identity;

namespace Divvy.Client.AspNetCore;

/// <summary>The shard that a request runs in. Get it from <c>HttpContext.Features</c> or with
/// <see cref="ShardHttpContextExtensions.GetShard"/>.</summary>
public interface IShardFeature
{
    /// <summary>The shard.</summary>
    ShardId Shard { get; }

    /// <summary>The fencing token. Include it in every write to an external system.</summary>
    Generation Generation { get; }

    /// <summary>Cancelled if the shard is lost during the request. The response is then not sent.</summary>
    CancellationToken OwnershipEnded { get; }

    /// <summary>Whether this instance is a standby that serves a read. Its state was loaded by <c>PrepareAddAsync</c>,
    /// and it must not write.</summary>
    bool IsReplica => false;
}
