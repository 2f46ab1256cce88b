using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Divvy.Rpc.Tls;

namespace Divvy.Node.Network;

/// <summary>Turns the nodes' shared secret into mutual TLS.</summary>
/// <remarks>Every node derives the same P-256 key pair from the secret, presents a self-signed certificate for it, and
/// accepts only peers with that public key. TLS proves possession of the private key and encrypts the connection, so
/// the secret is never sent. Anyone who connects sees the public key and can test guesses offline, which is why the
/// secret has a minimum length. With several secrets a node presents the first and accepts all, so they can be changed
/// one node at a time. The derivation is part of the protocol between nodes and must not change.</remarks>
internal static class NodeSecret
{
    public const int MinLength = 32;

    private const int Iterations = 100_000;

    /// <param name="text">One or more secrets, separated by commas or line breaks.</param>
    /// <exception cref="InvalidOperationException">A secret is too short. The message does not contain it.</exception>
    public static TlsMaterial Derive(string text)
    {
        var secrets = text.Split([',', '\n'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (secrets.Length == 0 || secrets.Any(secret => secret.Length < MinLength))
        {
            throw new InvalidOperationException(
                $"the node's secret is too short: it needs at least {MinLength} random characters without a comma,"
                + " such as the output of 'openssl rand -hex 32'");
        }

        var keys = new HashSet<string>(StringComparer.Ordinal);
        X509Certificate2? own = null;
        foreach (var secret in secrets)
        {
            using var certificate = CertificateOf(secret);
            keys.Add(certificate.GetPublicKeyString());
            own ??= Certificates.WithUsableKey(certificate);
        }

        // The empty list of authorities makes a server require a client certificate, and no chain is trusted.
        return new TlsMaterial(Certificates.ContextOf(own), []) { PinnedKeys = keys };
    }

    private static X509Certificate2 CertificateOf(string secret)
    {
        var scalar = Rfc2898DeriveBytes.Pbkdf2(
            secret, "divvy node secret v1"u8, Iterations, HashAlgorithmName.SHA256, outputLength: 32);
        // A private key must be less than the order of the curve, which is above 2^255.
        scalar[0] &= 0x7f;
        using var key = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = scalar });
        CryptographicOperations.ZeroMemory(scalar);
        var request = new CertificateRequest("CN=Divvy node secret", key, HashAlgorithmName.SHA256);
        return request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(1000));
    }
}
