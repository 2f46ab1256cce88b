using Divvy.Client.Hosting;
using Divvy.Client.Http;
using Divvy.Core.Keys;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>Of which shards here the handlers are that sent a request (R13).</summary>
internal static class RequestSenders
{
    /// <summary>Adds them.</summary>
    public static ShardRequest SentFrom(this in ShardRequest request, string? chain, ShardHost host, string? key) =>
        request.SentFrom(chain, host, chain is null || key is null ? null : KeyHash.Of(key));

    /// <summary>Adds them.</summary>
    /// <param name="request">The request.</param>
    /// <param name="chain">What it says of them (<see cref="ShardScope"/>); null: no handler sent it.</param>
    /// <param name="host">Here.</param>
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
