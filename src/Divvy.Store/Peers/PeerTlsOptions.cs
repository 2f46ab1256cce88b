using Divvy.Rpc.Tls;

namespace Divvy.Store.Peers;

/// <summary>How members prove who they are to each other: every connection shows a certificate in both directions, and
/// both are checked against one authority. The files are PEM.</summary>
public sealed record PeerTlsOptions
{
    /// <summary>The path of this member's certificate. It must be valid for server and client use and name its peer
    /// URLs.</summary>
    public required string CertificatePath { get; init; }

    /// <summary>The path of the certificate's private key.</summary>
    public required string KeyPath { get; init; }

    /// <summary>The path of the authority certificates that issue member certificates. No others are trusted.</summary>
    public required string TrustedAuthorityPath { get; init; }

    /// <summary>Keys derived from the nodes' shared secret. If set, the paths are empty.</summary>
    internal ReloadedFiles<TlsMaterial>? Secret { get; private init; }

    internal static PeerTlsOptions Of(ReloadedFiles<TlsMaterial> secret) =>
        new() { CertificatePath = "", KeyPath = "", TrustedAuthorityPath = "", Secret = secret };
}
