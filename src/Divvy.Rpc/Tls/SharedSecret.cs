using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Divvy.Rpc.Tls;

/// <summary>Turns the shared secret of nodes or servers into mutual TLS.</summary>
/// <remarks>Every node derives the same P-256 key pair from the secret, presents a self-signed certificate for it, and
/// accepts only peers with that public key. TLS proves possession of the private key and encrypts the connection, so
/// the secret is never sent. Anyone who connects sees the public key and can test guesses offline, which is why the
/// secret has a minimum length. With several secrets a node presents the first and accepts all, so they can be changed
/// one node at a time. The entry <see cref="None"/> stands for connections without TLS, so a first secret is added in
/// the same way. The derivation is part of the protocol between nodes and must not change.</remarks>
internal static class SharedSecret
{
    public const int MinLength = 32;
    public const string None = "none";

    private const int Iterations = 100_000;

    /// <summary>Loads the keys of a secret, or of a file that is reloaded when it changes.</summary>
    /// <exception cref="InvalidOperationException">The file cannot be read, or a secret is invalid.</exception>
    public static ReloadedFiles<TlsMaterial> Watch(
        string? secret, string? path, TimeProvider time, Action<string> failed)
    {
        bool? beganOpen = null;
        return new([path], Load, time) { Failed = failed };

        TlsMaterial Load()
        {
            var keys = Derive(secret ?? SmallFile.ReadText(path!));
            // A process warns of an open port from its start, so a port must not open later.
            beganOpen ??= keys.AcceptsPlaintext;
            return keys.AcceptsPlaintext && beganOpen == false
                ? throw new InvalidOperationException($"adding '{None}' to the secrets needs a restart")
                : keys;
        }
    }

    /// <param name="text">One or more secrets, separated by commas or line breaks.</param>
    /// <exception cref="InvalidOperationException">A secret is too short. The message does not contain it.</exception>
    public static TlsMaterial Derive(string text)
    {
        var entries = text.Split([',', '\n'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var secrets = Array.FindAll(entries, entry => entry != None);
        if (secrets.Length == 0 || secrets.Any(secret => secret.Length < MinLength))
        {
            throw new InvalidOperationException(
                $"the secret is too short: it needs at least {MinLength} random characters without a comma,"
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
        return new TlsMaterial(Certificates.ContextOf(own), [])
        {
            PinnedKeys = keys,
            AcceptsPlaintext = entries.Contains(None),
            SendsPlaintext = entries[0] == None,
        };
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
