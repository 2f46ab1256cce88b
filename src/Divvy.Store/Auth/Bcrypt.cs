using System.Text.RegularExpressions;

namespace Divvy.Store.Auth;

/// <summary>The password hashes of etcd.</summary>
internal static partial class Bcrypt
{
    /// <summary>Stands for a hash that etcd could not check either.</summary>
    public const string Unusable = "$2";

    /// <summary>etcd's default.</summary>
    private const int Cost = 10;

    public static bool IsItsKind(string hash) => hash.StartsWith(Unusable, StringComparison.Ordinal);

    public static bool IsValid(string hash) => Form().IsMatch(hash);

    public static string Hash(string password) => BCrypt.Net.BCrypt.HashPassword(password, Cost);

    public static bool Verify(string password, string hash) =>
        IsValid(hash) && BCrypt.Net.BCrypt.Verify(password, hash);

    [GeneratedRegex(@"\A\$2[aby]\$(0[4-9]|[12][0-9]|3[01])\$[./A-Za-z0-9]{53}\z")]
    private static partial Regex Form();
}
