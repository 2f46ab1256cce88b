using System.Collections.Concurrent;
using Divvy.Access.Roles;
using Divvy.Rpc.Tls;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;

namespace Divvy.Access.Users;

/// <summary>Finds users by their credentials in the users file as it is now. Thread-safe.</summary>
internal sealed class UserBook : IDisposable
{
    private const int MaxTokenLength = 16 << 10;

    private readonly ReloadedFiles<Edition> file;
    private readonly TimeProvider time;
    private readonly ILogger logger;

    /// <summary>Outlives changes of the file, so that open streams keep their keys.</summary>
    private readonly ConcurrentDictionary<DiscoveryClient, DiscoveredKeys> discovered = [];

    /// <exception cref="InvalidOperationException">The file is wrong.</exception>
    public UserBook(string path, TimeProvider time, ILogger logger, Action<string> failed)
    {
        (this.time, this.logger) = (time, logger);
        file = new([path], () => Read(path, failed), time) { Failed = failed };
    }

    /// <summary>The content of the file as it is now.</summary>
    public UsersFile Content => file.Current.Content;

    /// <summary>Called with the new content when the file has changed and is valid.</summary>
    public Action<UsersFile>? Reloaded { get; set; }

    /// <exception cref="AccessDeniedException">It is nobody's.</exception>
    public async ValueTask<Identity> ByTokenAsync(string token)
    {
        var hash = StaticToken.HashOf(token);
        if (token.Length > 0 && Find(() => file.Current.ByHash.GetValueOrDefault(hash)) is { } user)
            return user;
        if (AsWebToken(token) is not { } web || !file.Current.Issuers.TryGetValue(web.Issuer, out var issuer))
            throw new AccessDeniedException("the token does not belong to a known user or issuer", isUser: false);
        var (name, key) = await issuer.CheckAsync(web).ConfigureAwait(false);
        // Streams ask with every message, so the claims are read again only when the file has changed.
        var known = new KnownGrants(issuer, issuer.GrantsOf(web));
        return new Identity(name, () =>
        {
            if (file.Current.Issuers.GetValueOrDefault(web.Issuer) is not { } now || !now.StillTrusts(web, key))
                return null;
            var last = known;
            return (last.Issuer == now ? last : known = new KnownGrants(now, now.GrantsOf(web))).Grants;
        });
    }

    public Identity? ByCertificate(string commonName) =>
        Find(() => file.Current.ByCommonName.GetValueOrDefault(commonName));

    public void Dispose()
    {
        foreach (var keys in discovered.Values)
            keys.Dispose();
    }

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

    private Edition Read(string path, Action<string> failed)
    {
        var (content, folder) = (UsersFile.Read(path), Path.GetDirectoryName(Path.GetFullPath(path))!);
        var edition = new Edition(
            content, [], [], content.Issuers.ToDictionary(one => one.Issuer, one => IssuerOf(one, folder, failed)));
        var used = content.Issuers.Where(one => one.Keys is null).Select(one => DiscoveryClient.For(one, folder));
        foreach (var unused in discovered.Keys.Except(used))
        {
            if (discovered.TryRemove(unused, out var keys))
                keys.Dispose();
        }
        foreach (var entry in content.Users)
        {
            var user = new User(entry.Name, Grant.ParseAll(entry.Roles));
            foreach (var hash in entry.Tokens)
                edition.ByHash[hash.ToLowerInvariant()] = user;
            if (entry.Certificate is { Length: > 0 } commonName)
                edition.ByCommonName[commonName] = user;
        }
        Reloaded?.Invoke(content);
        return edition;
    }

    private TokenIssuer IssuerOf(IssuerEntry entry, string directory, Action<string> failed)
    {
        if (entry.Keys is not null)
            return new TokenIssuer(entry, Path.Combine(directory, entry.Keys), time, failed);
        var client = DiscoveryClient.For(entry, directory);
        // Reports an unreadable file now, and not with the first token.
        client.Open().Dispose();
        return new TokenIssuer(entry, discovered.GetOrAdd(client, _ => new(client, time, logger)), time);
    }

    private sealed record KnownGrants(TokenIssuer Issuer, IReadOnlyList<Grant>? Grants);

    private sealed record User(string Name, IReadOnlyList<Grant> Grants);

    private sealed record Edition(
        UsersFile Content,
        Dictionary<string, User> ByHash,
        Dictionary<string, User> ByCommonName,
        Dictionary<string, TokenIssuer> Issuers);
}
