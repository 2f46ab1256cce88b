using Divvy.Access.Roles;
using Divvy.Rpc.Tls;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace Divvy.Access.Users;

/// <summary>Checks the JSON web tokens of one issuer.</summary>
internal sealed class TokenIssuer
{
    /// <summary>How far the issuer's clock may be from ours.</summary>
    private static readonly TimeSpan Skew = TimeSpan.FromSeconds(30);

    private static readonly string[] algorithms =
        ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];
    private static readonly JsonWebTokenHandler handler = new();
    private static readonly HttpClient http = new(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.Zero })
    {
        Timeout = TimeSpan.FromSeconds(5),
        MaxResponseContentBufferSize = SmallFile.MaxLength,
    };

    private readonly IssuerEntry entry;
    private readonly TimeProvider time;
    private readonly Dictionary<string, IReadOnlyList<Grant>> roles;
    private readonly TokenValidationParameters checks;
    private readonly ReloadedFiles<IList<SecurityKey>>? keys;

    /// <exception cref="InvalidOperationException">The file of its keys, in or from the folder, is wrong.</exception>
    public TokenIssuer(IssuerEntry entry, string folder, TimeProvider time, Action<string> failed)
    {
        (this.entry, this.time) = (entry, time);
        roles = entry.Roles.ToDictionary(one => one.Key, one => Grant.ParseAll(one.Value ?? []));
        checks = new()
        {
            ValidIssuer = entry.Issuer,
            ValidAudience = entry.Audience,
            IgnoreTrailingSlashWhenValidatingAudience = false,
            ValidAlgorithms = algorithms,
            LifetimeValidator = (_, _, token, _) => IsCurrent(token),
        };
        if (entry.Keys is null)
        {
            checks.ConfigurationManager = new ConfigurationManager<OpenIdConnectConfiguration>(
                entry.Issuer.TrimEnd('/') + "/.well-known/openid-configuration",
                new OpenIdConnectConfigurationRetriever(),
                new HttpDocumentRetriever(http) { RequireHttps = !new Uri(entry.Issuer).IsLoopback });
            return;
        }
        var path = Path.Combine(folder, entry.Keys);
        keys = new([path], () => ReadKeys(path), time) { Failed = failed };
        checks.IssuerSigningKeyResolver = (_, _, _, _) => keys.Current;
    }

    /// <summary>The name of a token's user.</summary>
    /// <exception cref="AccessDeniedException">The token is not good.</exception>
    public async Task<string> CheckAsync(JsonWebToken token)
    {
        var result = await handler.ValidateTokenAsync(token, checks).ConfigureAwait(false);
        if (result.IsValid && ValuesOf(token, entry.NameClaim).FirstOrDefault() is { Length: > 0 } name)
            return name[..Math.Min(name.Length, UsersFile.MaxNameLength)];
        var cause = result.Exception switch
        {
            null => $"has no claim {entry.NameClaim}",
            SecurityTokenInvalidLifetimeException => "has expired, is not valid yet, or has no end",
            SecurityTokenInvalidAudienceException => "is for another audience",
            _ => "is not signed with a key that the server has of its issuer",
        };
        throw new AccessDeniedException($"the token {cause}", isUser: false);
    }

    /// <summary>What a token that was checked grants now; null: it has expired, or is no longer trusted.</summary>
    public IReadOnlyList<Grant>? GrantsOf(JsonWebToken token) =>
        IsCurrent(token) && token.Audiences.Contains(entry.Audience)
        && keys?.Current.Any(key => IsSame(key, token.SigningKey)) != false
            ? [.. ValuesOf(token, entry.RoleClaim).SelectMany(value => roles.GetValueOrDefault(value, []))]
            : null;

    /// <summary>By the key itself: its successor may have the same id, or none.</summary>
    private static bool IsSame(SecurityKey listed, SecurityKey? signing) =>
        listed == signing
        || (signing is not null && listed.ComputeJwkThumbprint().SequenceEqual(signing.ComputeJwkThumbprint()));

    private static IEnumerable<string> ValuesOf(JsonWebToken token, string claim) =>
        token.Claims.Where(one => one.Type == claim).Select(one => one.Value);

    private bool IsCurrent(SecurityToken token)
    {
        var now = time.GetUtcNow().UtcDateTime;
        return token.ValidFrom <= now + Skew && now - Skew < token.ValidTo;
    }

    private static IList<SecurityKey> ReadKeys(string path)
    {
        try
        {
            return new JsonWebKeySet(SmallFile.ReadText(path)).GetSigningKeys() is { Count: > 0 } keys
                ? keys
                : throw new InvalidOperationException($"{path} holds no RSA or EC key under \"keys\"");
        }
        catch (ArgumentException)
        {
            throw new InvalidOperationException($"{path} is no JSON web key set");
        }
    }
}
