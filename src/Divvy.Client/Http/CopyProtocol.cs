namespace Divvy.Client.Http;

/// <summary>How a gateway that keeps copies of answers and the owners of their keys speak of them; docs/design/handoff.md has
/// the rules.</summary>
/// <remarks>
/// <para>A read says <c>Divvy-Copies: GATEWAY TTL</c>, with the milliseconds for which the gateway would keep the
/// answer. The answer says <c>Divvy-Copies: TOKEN</c> if it may. A write says <c>Divvy-Copies: GATEWAY</c>: its
/// gateway takes care of its own copies.</para>
/// <para>The gateway asks each owner for news with <c>GET /_divvy/copies/NAMESPACE</c> and
/// <c>Divvy-Copies: GATEWAY TOKEN SEEN</c>, one request after the other. The answer comes when there is news, or after
/// a while, with <c>Divvy-Copies: TOKEN LEASE NUMBER</c>: copies under this token may be used for LEASE milliseconds
/// from when the request was sent. Its body has the hashes of the keys whose copies end, 8 bytes each, least
/// significant first; SEEN of the next request is its NUMBER.</para>
/// </remarks>
public static class CopyProtocol
{
    /// <summary>The header.</summary>
    public const string Header = "Divvy-Copies";

    /// <summary>Where an instance is asked for news; the namespace follows.</summary>
    public const string Path = "/_divvy/copies";

    /// <summary>In the response to a gateway's read: <see cref="Public"/> or <see cref="Authenticated"/>. Absent if
    /// neither applies, and in responses of earlier versions.</summary>
    internal const string SharingHeader = "Divvy-Sharing";

    /// <summary>The endpoint declares that its responses are for all callers.</summary>
    internal const string Public = "public";

    /// <summary>The application authenticated or authorized the request.</summary>
    internal const string Authenticated = "authenticated";
}
