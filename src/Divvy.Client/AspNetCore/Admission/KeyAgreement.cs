using Divvy.Client.Hosting;
using Divvy.Client.Requests;
using Divvy.Core.Identity;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>Whether what a caller says of a request fits the key its endpoint reads: a request that ran on another
/// key's shard would change state that it does not own.</summary>
internal static class KeyAgreement
{
    private const StringComparison Ignoring = StringComparison.OrdinalIgnoreCase;

    /// <summary>Null: they agree. Otherwise what is wrong.</summary>
    /// <param name="source">What the endpoint reads its key from.</param>
    /// <param name="key">The endpoint's key.</param>
    /// <param name="sentKey">The key the caller chose the shard by; null: it did not say.</param>
    /// <param name="sentShard">The shard the caller chose; null: none.</param>
    /// <param name="ownShard">The shard of the endpoint's key; null: not known here.</param>
    public static string? Refuse(string source, string key, string? sentKey, ShardId? sentShard, ShardId? ownShard)
    {
        if (sentKey is not null)
        {
            return IsSame(sentKey, key) ? null
                : $"The request was sent with key '{sentKey}', but {source} is '{key}'. Send it with the same key.";
        }
        return sentShard is { } sent && ownShard is { } own && sent != own
            ? $"The request was sent to shard {sent}, but {source} is '{key}', which belongs to shard {own}."
            : null;
    }

    /// <summary>Null: the shard that a request has named covers its key. Otherwise what is wrong.</summary>
    /// <remarks>A router may have hashed the other spelling of an escaped slash. A public caller cannot choose between
    /// two shards in this way.</remarks>
    public static string? RefuseShard(HttpContext context, ShardHost host, ShardId shard, string? key, string? sentKey)
    {
        if ((key ?? sentKey) is not { } own || host.Covers(shard, own)
            || (sentKey is not null && IsSame(sentKey, own) && RequestArrival.Of(context).IsFromPeer
                && host.Covers(shard, sentKey)))
            return null;
        return $"The request was sent to shard {shard}, but its key '{own}' belongs to another shard.";
    }

    /// <summary>An escaped slash in a path may have stayed escaped.</summary>
    private static bool IsSame(string sent, string key) =>
        sent == key || sent.Replace("%2F", "/", Ignoring) == key.Replace("%2F", "/", Ignoring);
}
