using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Divvy.Core.Identity;

/// <summary>Derives the credential of a peer from a key. Servers issue it, and instances verify it.</summary>
internal static class CredentialSignature
{
    public const string HostRole = "host";
    public const string CallRole = "call";

    /// <summary>How a credential spells <see cref="CallRole"/>, as in earlier versions.</summary>
    public const string ViewRole = "view";

    /// <summary>The header that carries a proof.</summary>
    public const string Header = "Divvy-Credential";

    /// <summary>The purpose of a proof for the routes under <c>/_divvy</c>.</summary>
    public const char ConnectPurpose = 'c';

    private const int SignatureBytes = 18;

    public static (string Claims, byte[] Secret) Issue(ReadOnlySpan<byte> key, string user, bool isHost)
    {
        var claims = $"{(isHost ? HostRole : ViewRole)}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(user))}";
        return (claims, Sign(key, claims));
    }

    /// <summary>The holder's proof for one purpose: <c>PURPOSE.ROLE.USER.SIGNATURE</c>.</summary>
    public static string Prove(ReadOnlySpan<byte> secret, char purpose, string claims) =>
        $"{purpose}.{claims}.{Base64Url.EncodeToString(Sign(secret, $"{purpose}").AsSpan(0, SignatureBytes))}";

    public static byte[] Sign(ReadOnlySpan<byte> key, string text) =>
        HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text));
}
