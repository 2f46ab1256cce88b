using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.IdentityModel.Tokens;

namespace Divvy.Store.Auth;

/// <summary>Reads the key of a signing method from its files.</summary>
internal static class SigningKeys
{
    /// <summary>RFC 7518, section 3.3.</summary>
    private const int LeastRsaBits = 2048;

    /// <exception cref="ArgumentException">The method is not known, or the files hold no key for it.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static SecurityKey Load(string method, string? privatePath, string? publicPath) => method switch
    {
        "HS256" => Secret(privatePath, 32),
        "HS384" => Secret(privatePath, 48),
        "HS512" => Secret(privatePath, 64),
        "ES256" => Curve(privatePath, publicPath, 256),
        "ES384" => Curve(privatePath, publicPath, 384),
        "ES512" => Curve(privatePath, publicPath, 521),
        "RS256" or "RS384" or "RS512" or "PS256" or "PS384" or "PS512" =>
            Pair(RSA.Create, privatePath, publicPath) is { KeySize: >= LeastRsaBits } key
                ? new RsaSecurityKey(key)
                : throw new ArgumentException($"the key must have at least {LeastRsaBits} bits"),
        _ => throw new ArgumentException("the methods are RS, PS, ES and HS, each with 256, 384 or 512"),
    };

    private static SymmetricSecurityKey Secret(string? path, int leastBytes) =>
        path is not null && File.ReadAllBytes(path) is var secret && secret.Length >= leastBytes
            ? new SymmetricSecurityKey(secret)
            : throw new ArgumentException($"the private key must be a secret of at least {leastBytes} bytes");

    private static ECDsaSecurityKey Curve(string? privatePath, string? publicPath, int bits) =>
        Pair(ECDsa.Create, privatePath, publicPath) is var key && key.KeySize == bits
            ? new ECDsaSecurityKey(key)
            : throw new ArgumentException($"the key must be of the curve P-{bits}");

    private static T Pair<T>(Func<T> create, string? privatePath, string? publicPath)
        where T : AsymmetricAlgorithm
    {
        if (privatePath is null)
            return Read(create(), publicPath ?? throw new ArgumentException("no key is named"), isPrivate: false);
        var key = Read(create(), privatePath, isPrivate: true);
        if (publicPath is null)
            return key;
        using var shown = Read(create(), publicPath, isPrivate: false);
        return shown.ExportSubjectPublicKeyInfoPem() == key.ExportSubjectPublicKeyInfoPem()
            ? key
            : throw new ArgumentException($"{publicPath} is not the public key of {privatePath}");
    }

    private static T Read<T>(T key, string path, bool isPrivate)
        where T : AsymmetricAlgorithm
    {
        var pem = File.ReadAllText(path);
        if (isPrivate && !pem.Contains("PRIVATE KEY", StringComparison.Ordinal))
            throw new ArgumentException($"{path} holds no private key (PEM)");
        try
        {
            if (isPrivate || !pem.Contains("BEGIN CERTIFICATE", StringComparison.Ordinal))
            {
                key.ImportFromPem(pem);
                return key;
            }

            using var certificate = X509Certificate2.CreateFromPem(pem);
            key.ImportSubjectPublicKeyInfo(certificate.PublicKey.ExportSubjectPublicKeyInfo(), out _);
            return key;
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            throw new ArgumentException($"{path} holds no {typeof(T).Name} key (PEM, without a password)", failure);
        }
    }
}
