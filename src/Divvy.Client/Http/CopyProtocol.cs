namespace Divvy.Client.Http;

/// <summary>The cache lease protocol between gateways and shard owners. See docs/design/handoff.md.</summary>
/// <remarks><para>A read sends <c>Divvy-Copies: GATEWAY TTL</c>, where TTL is the intended cache time in milliseconds.
/// The response contains <c>Divvy-Copies: TOKEN</c> if caching is allowed. A write sends <c>Divvy-Copies: GATEWAY</c>,
/// which means that this gateway invalidates its own cache.</para>
/// <para>The gateway long-polls each owner with <c>GET /_divvy/copies/NAMESPACE</c> and <c>Divvy-Copies: GATEWAY TOKEN
/// SEEN</c>. The owner responds when it has invalidations, or after a timeout, with <c>Divvy-Copies: TOKEN LEASE
/// NUMBER</c>. Responses cached under this token are valid for LEASE milliseconds from when the poll was sent. The body
/// contains the hashes of the invalidated keys, 8 bytes each, little-endian. The next poll sends NUMBER as
/// SEEN.</para></remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CopyProtocol
{
    /// <summary>The header.</summary>
    public const string Header = "Divvy-Copies";

    /// <summary>The path that gateways poll for invalidations, followed by the namespace.</summary>
    public const string Path = "/_divvy/copies";

    /// <summary>In the response to a gateway's read: <see cref="Public"/> or <see cref="Authenticated"/>. Absent if
    /// neither applies, and in responses of earlier versions.</summary>
    internal const string SharingHeader = "Divvy-Sharing";

    /// <summary>The endpoint declares that its responses are for all callers.</summary>
    internal const string Public = "public";

    /// <summary>The application authenticated or authorized the request.</summary>
    internal const string Authenticated = "authenticated";
}
