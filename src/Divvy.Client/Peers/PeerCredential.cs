using Divvy.Core.Identity;
using Divvy.Rpc.Sharding;
using Google.Protobuf;

namespace Divvy.Client.Peers;

/// <summary>What a router or an instance proves itself with. A proof is <c>PURPOSE.ROLE.USER.SIGNATURE</c> and travels
/// in the header <see cref="Header"/>. Immutable.</summary>
internal sealed class PeerCredential(Credential issued)
{
    public const string Header = CredentialSignature.Header;

    private readonly string route = Prove(issued.Secret.Span, PeerPurpose.Route, issued.Claims);
    private readonly string forward = Prove(issued.Secret.Span, PeerPurpose.Forward, issued.Claims);
    private readonly string connect = Prove(issued.Secret.Span, PeerPurpose.Connect, issued.Claims);

    /// <summary>Its user has the role <c>host</c>, so owners believe what it reports about callers.</summary>
    public bool IsHost { get; } =
        issued.Claims.StartsWith(CredentialSignature.HostRole + ".", StringComparison.Ordinal);

    /// <summary>The credential that a message brings; <paramref name="known"/> if it is the same one.</summary>
    public static PeerCredential? Of(Credential? issued, PeerCredential? known) =>
        issued is null ? null : issued.Equals(known?.Issued) ? known : new PeerCredential(issued);

    /// <summary>Creates a credential without a server.</summary>
    public static PeerCredential Issue(ReadOnlySpan<byte> key, string user, bool isHost)
    {
        var (claims, secret) = CredentialSignature.Issue(key, user, isHost);
        return new(new() { Claims = claims, Secret = ByteString.CopyFrom(secret) });
    }

    private Credential Issued => issued;

    public string ProofFor(PeerPurpose purpose) => purpose switch
    {
        PeerPurpose.Route => route,
        PeerPurpose.Forward => forward,
        _ => connect,
    };

    /// <summary>Replaces the proof in a request.</summary>
    public void AddTo(HttpRequestMessage request, PeerPurpose purpose)
    {
        request.Headers.Remove(Header);
        request.Headers.TryAddWithoutValidation(Header, ProofFor(purpose));
    }

    public static string Prove(ReadOnlySpan<byte> secret, PeerPurpose purpose, string claims) =>
        CredentialSignature.Prove(secret, (char)purpose, claims);
}
