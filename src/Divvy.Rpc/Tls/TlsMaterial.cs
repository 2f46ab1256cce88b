using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Divvy.Rpc.Tls;

/// <summary>What one end of a connection shows, and whom it trusts.</summary>
/// <param name="Certificate">With its key and the intermediate certificates; null: none.</param>
/// <param name="Authorities">Of the other end's certificate; null: a client trusts those of its machine, and a server
/// asks for none.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TlsMaterial(SslStreamCertificateContext? Certificate, X509Certificate2Collection? Authorities)
{
    /// <summary>The public keys that the other end may have, as <see cref="X509Certificate.GetPublicKeyString"/>
    /// returns them. If set, the owner of the connection checks them instead of a chain.</summary>
    public IReadOnlySet<string>? PinnedKeys { get; init; }

    /// <summary>Whether peers can also connect without TLS, as they do while a secret is being added.</summary>
    internal bool AcceptsPlaintext { get; init; }

    /// <summary>Whether this end still connects without TLS, because some peers may not have the secret yet.</summary>
    internal bool SendsPlaintext { get; init; }

    /// <summary>From PEM files as they are whenever a connection is made.</summary>
    /// <exception cref="InvalidOperationException">A file cannot be read, or the key is another certificate's.
    /// </exception>
    public static ReloadedFiles<TlsMaterial> Watch(
        string? certificatePath, string? keyPath, string? authorityPath, Action<string>? failed = null) =>
        new(
            [certificatePath, keyPath, authorityPath],
            () => new TlsMaterial(
                certificatePath is null ? null : Load(certificatePath, keyPath ?? certificatePath),
                authorityPath is null ? null : PemFiles.LoadAuthorities(authorityPath)))
        {
            Failed = failed,
        };

    public SslServerAuthenticationOptions ForServer() => new()
    {
        ServerCertificateContext = Certificate,
        ClientCertificateRequired = Authorities is not null,
        CertificateChainPolicy = Policy(),
    };

    public void ApplyTo(SslClientAuthenticationOptions client)
    {
        client.ClientCertificateContext ??= Certificate;
        client.CertificateChainPolicy ??= Policy();
    }

    /// <summary>Whether a certificate has one of <see cref="PinnedKeys"/>. The TLS handshake proves that the other end
    /// holds the private key.</summary>
    public bool IsPinned(X509Certificate? certificate) =>
        certificate is not null && PinnedKeys?.Contains(certificate.GetPublicKeyString()) == true;

    private X509ChainPolicy? Policy()
    {
        var policy = Certificates.PolicyOf(Authorities);
        policy?.DisableCertificateDownloads = true;
        return policy;
    }

    private static SslStreamCertificateContext Load(string certificatePath, string keyPath)
    {
        using var pem = PemFiles.LoadCertificate(certificatePath, keyPath);
        return Certificates.ContextOf(Certificates.WithUsableKey(pem), PemFiles.LoadAuthorities(certificatePath));
    }
}
