using System.Text.Json;
using Divvy.Access.Roles;
using Divvy.Rpc.Tls;

namespace Divvy.Access.Users;

/// <summary>The content of a users file; docs/operate/users.md has its form.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UsersFile
{
    public const int MaxNameLength = 256;

    public IReadOnlyList<UserEntry> Users { get => field ?? []; init; }

    public IReadOnlyList<IssuerEntry> Issuers { get => field ?? []; init; }

    /// <exception cref="InvalidOperationException">It cannot be read, or is invalid.</exception>
    public static UsersFile Read(string path)
    {
        try
        {
            return Parse(SmallFile.ReadText(path));
        }
        catch (FormatException failure)
        {
            throw new InvalidOperationException($"{path} is not a valid users file: {failure.Message}", failure);
        }
    }

    /// <exception cref="FormatException">It is invalid.</exception>
    public static UsersFile Parse(string text)
    {
        try
        {
            return (JsonSerializer.Deserialize(text, UsersJson.Default.UsersFile) ?? new()).Checked();
        }
        catch (JsonException failure)
        {
            // The reader's own message may quote the text, and a file of secrets may have been named by mistake.
            throw new FormatException($"line {failure.LineNumber + 1}: " + (failure.InnerException is JsonException
                ? $"this is not JSON, at column {failure.BytePositionInLine + 1}"
                : $"{failure.Path} is unknown, there twice, incomplete or of the wrong kind. \"users\" have name, roles"
                    + " [], tokens [] and certificate; \"issuers\" have issuer, audience, roles {}, keys, nameClaim,"
                    + " roleClaim, audienceClaim, requiredClaims {}, discoveryUrl, caFile and tokenFile"));
        }
    }

    /// <exception cref="FormatException">It could not be parsed back.</exception>
    public string ToJson() => JsonSerializer.Serialize(Checked(), UsersJson.Default.UsersFile) + "\n";

    private UsersFile Checked()
    {
        foreach (var user in Users)
        {
            if (string.IsNullOrWhiteSpace(user?.Name)
                || user.Name is Caller.AnonymousName or { Length: > MaxNameLength })
                throw new FormatException($"a user's name has 1 to {MaxNameLength} characters, and is not 'anonymous'");
            Grant.ParseAll(user.Roles);
            if (!user.Tokens.All(StaticToken.IsHash))
                throw new FormatException($"a token of {user.Name} is not 'sha256:' and the 64 hex digits of its hash");
        }
        foreach (var issuer in Issuers)
        {
            if (string.IsNullOrWhiteSpace(issuer?.Issuer) || string.IsNullOrWhiteSpace(issuer.Audience))
                throw new FormatException("an issuer needs \"issuer\" and \"audience\"");
            Grant.ParseAll(issuer.Roles.Values.Select(roles => string.Join(',', roles ?? [])));
            if (issuer.Keys is not null && (issuer.DiscoveryUrl ?? issuer.CaFile ?? issuer.TokenFile) is not null)
                throw new FormatException($"the issuer {issuer.Issuer} has both \"keys\" and settings for discovery");
            var source = issuer.DiscoveryUrl ?? issuer.Issuer;
            Uri.TryCreate(source, UriKind.Absolute, out var url);
            if (issuer.Keys is null && url is not ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true }))
                throw new FormatException($"the issuer {source} is not an https URL, so it needs \"keys\"");
        }
        Once("name", Users.Select(user => user.Name));
        Once("token", Users.SelectMany(user => user.Tokens).Select(hash => hash.ToLowerInvariant()));
        Once("certificate", Users.Select(user => user.Certificate).OfType<string>());
        Once("issuer", Issuers.Select(issuer => issuer.Issuer));
        return this;
    }

    private static void Once(string what, IEnumerable<string> all)
    {
        if (all.CountBy(one => one).FirstOrDefault(one => one.Value > 1).Key is { } twice)
            throw new FormatException($"the {what} {(what == "token" ? twice[..15] + "..." : twice)} is there twice");
    }
}
