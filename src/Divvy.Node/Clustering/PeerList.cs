using Divvy.Core.Keys;

namespace Divvy.Node.Clustering;

/// <summary>Identifies a fixed list of peers, whatever its order.</summary>
/// <param name="Count">The number of addresses.</param>
/// <param name="Hash">Their hash.</param>
internal sealed record PeerList(int Count, ulong Hash)
{
    public static PeerList Of(IReadOnlyList<string> addresses) =>
        new(addresses.Count, KeyHash.Of(string.Join(',', addresses.Order(StringComparer.Ordinal))));
}
