using Divvy.Access.Roles;
using Divvy.Rpc.Tls;
using Microsoft.IdentityModel.JsonWebTokens;

namespace Divvy.Access.Users;

/// <summary>Finds users by their credentials in the users file as it is now. Thread-safe.</summary>
internal sealed class UserBook
{
    private const int MaxTokenLength = 16 << 10;

    private readonly ReloadedFiles<Edition> file;

    /// <exception cref="InvalidOperationException">The file is wrong.</exception>
    public UserBook(string path, TimeProvider time, Action<string> failed) =>
        file = new([path], () => Read(path, time, failed), time) { Failed = failed };

    /// <exception cref="AccessDeniedException">It is nobody's.</exception>
    public async ValueTask<Identity> ByTokenAsync(string token)
    {
        var hash = StaticToken.HashOf(token);
        if (token.Length > 0 && Find(() => file.Current.ByHash.GetValueOrDefault(hash)) is { } user)
            return user;
        if (AsWebToken(token) is not { } web || !file.Current.Issuers.TryGetValue(web.Issuer, out var issuer))
            throw new AccessDeniedException("the token is of no user or issuer that this server knows", isUser: false);
        return new Identity(
            await issuer.CheckAsync(web).ConfigureAwait(false),
            () => file.Current.Issuers.GetValueOrDefault(web.Issuer)?.GrantsOf(web));
    }

    public Identity? ByCertificate(string commonName) =>
        Find(() => file.Current.ByCommonName.GetValueOrDefault(commonName));

    private static Identity? Find(Func<User?> look) => look() is { Name: var name }
        ? new Identity(name, () => look() is { } user && user.Name == name ? user.Grants : null)
        : null;

    private static JsonWebToken? AsWebToken(string token)
    {
        try
        {
            return token.Length <= MaxTokenLength && new JsonWebToken(token) is { IsEncrypted: false } web ? web : null;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The library names no closed set of exceptions for text that is no token.
            return null;
        }
    }

    private static Edition Read(string path, TimeProvider time, Action<string> failed)
    {
        var (content, folder) = (UsersFile.Read(path), Path.GetDirectoryName(Path.GetFullPath(path))!);
        var edition = new Edition(
            [], [], content.Issuers.ToDictionary(one => one.Issuer, one => new TokenIssuer(one, folder, time, failed)));
        foreach (var entry in content.Users)
        {
            var user = new User(entry.Name, Grant.ParseAll(entry.Roles));
            foreach (var hash in entry.Tokens)
                edition.ByHash[hash.ToLowerInvariant()] = user;
            if (entry.Certificate is { Length: > 0 } commonName)
                edition.ByCommonName[commonName] = user;
        }
        return edition;
    }

    private sealed record User(string Name, IReadOnlyList<Grant> Grants);

    private sealed record Edition(
        Dictionary<string, User> ByHash,
        Dictionary<string, User> ByCommonName,
        Dictionary<string, TokenIssuer> Issuers);
}
