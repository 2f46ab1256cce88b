using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Core.Keys;

namespace Divvy.Client.Requests;

/// <summary>Marks a request with the shards of this host whose handlers have sent it (R13).</summary>
internal static class RequestSenders
{
    /// <summary>Returns the request with its senders.</summary>
    public static ShardRequest SentFrom(this in ShardRequest request, string? chain, ShardHost host, string? key) =>
        request.SentFrom(chain, host, chain is null || key is null ? null : KeyHash.Of(key));

    /// <summary>Returns the request with its senders.</summary>
    /// <param name="request">The request.</param>
    /// <param name="chain">Its chain of senders (<see cref="ShardScope"/>); null: no handler sent it.</param>
    /// <param name="host">This host.</param>
    /// <param name="position">The hash of its key, if that is known.</param>
    public static ShardRequest SentFrom(this in ShardRequest request, string? chain, ShardHost host, ulong? position)
    {
        if (chain is null)
            return request;
        var senders = ShardScope.Senders(chain, host.Namespace, host.Session);
        return request with
        {
            Nested = senders.Contains(request.Shard),
            Senders = senders,
            Position = position,
            Stamp = ShardScope.StampOf(chain),
        };
    }
}
