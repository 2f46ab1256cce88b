using System.Security.Cryptography;
using System.Text;

namespace Divvy.Access.Users;

/// <summary>Tokens of 256 random bits. They cannot be guessed, so they are stored as a fast, unsalted hash.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StaticToken
{
    private const string HashPrefix = "sha256:";

    public static string Create() => "divvy_" + RandomNumberGenerator.GetHexString(64, lowercase: true);

    public static string HashOf(string token) =>
        HashPrefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    internal static bool IsHash(string? text) => text?.Length == HashPrefix.Length + 64
        && text.StartsWith(HashPrefix, StringComparison.OrdinalIgnoreCase)
        && text[HashPrefix.Length..].All(char.IsAsciiHexDigit);
}
