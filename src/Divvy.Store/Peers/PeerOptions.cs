namespace Divvy.Store.Peers;

/// <summary>How a member of a cluster reaches the others.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeerOptions
{
    /// <summary>The URLs on which to listen for other members. Use <c>http://host:port</c>, or <c>https://host:port</c>
    /// with <see cref="Tls"/>.</summary>
    public required IReadOnlyList<Uri> ListenUrls { get; init; }

    /// <summary>The source of connections when the process itself listens on the first URL. If null, the member
    /// listens.</summary>
    public PeerDoor? Door { get; init; }

    /// <summary>The certificates of this member and of the authority that issues member certificates. Default: no TLS.
    /// </summary>
    public PeerTlsOptions? Tls { get; init; }
}
