using Divvy.Access.Roles;
using Divvy.Rpc.Tls;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Divvy.Access.Users;

/// <summary>Validates the JSON web tokens of one issuer, as one version of the users file describes it.</summary>
internal sealed class TokenIssuer
{
    /// <summary>How far the issuer's clock may be from ours.</summary>
    private static readonly TimeSpan Skew = TimeSpan.FromSeconds(30);

    private static readonly string[] algorithms =
        ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];
    private static readonly JsonWebTokenHandler handler = new();

    private readonly IssuerEntry entry;
    private readonly TimeProvider time;
    private readonly Dictionary<string, IReadOnlyList<Grant>> roles;
    private readonly ReloadedFiles<SigningKeySet>? keyFile;
    private readonly DiscoveredKeys? discovered;

    public TokenIssuer(IssuerEntry entry, DiscoveredKeys keys, TimeProvider time)
        : this(entry, time) => discovered = keys;

    /// <exception cref="InvalidOperationException">The key file is missing or invalid.</exception>
    public TokenIssuer(IssuerEntry entry, string keyPath, TimeProvider time, Action<string> failed)
        : this(entry, time) => keyFile = new([keyPath], () => ReadKeys(keyPath), time) { Failed = failed };

    private TokenIssuer(IssuerEntry entry, TimeProvider time)
    {
        (this.entry, this.time) = (entry, time);
        roles = entry.Roles.ToDictionary(one => one.Key, one => Grant.ParseAll(one.Value ?? []));
    }

    private SigningKeySet Keys => keyFile?.Current ?? discovered!.Current.Keys;

    /// <summary>Returns the token's user and the thumbprint of the key that signed it.</summary>
    /// <exception cref="AccessDeniedException">The token is invalid, or the issuer is unreachable.</exception>
    public async Task<(string Name, string Key)> CheckAsync(JsonWebToken token)
    {
        var key = discovered is not null && algorithms.Contains(token.Alg)
            ? await VerifyOrRefreshAsync(token, discovered).ConfigureAwait(false)
            : await VerifyAsync(token, Keys).ConfigureAwait(false);
        if (key is null)
            throw Invalid("is not signed with a known key of its issuer");
        if (!IsCurrent(token))
            throw Invalid("has expired, is not valid yet, or has no expiry");
        if (FindClaimFault(token) is { } fault)
            throw Invalid(fault);
        return ClaimPath.Read(token, entry.NameClaim) is [{ Length: > 0 } name, ..]
            ? (name[..Math.Min(name.Length, UsersFile.MaxNameLength)], key)
            : throw Invalid($"has no claim {entry.NameClaim}");
    }

    /// <summary>Whether a verified token is unexpired and its key still listed. Cheap enough for every message.
    /// </summary>
    public bool StillTrusts(JsonWebToken token, string key) => IsCurrent(token) && Keys.Contains(key);

    /// <summary>What the claims of a verified token grant; null if they are not accepted.</summary>
    public IReadOnlyList<Grant>? GrantsOf(JsonWebToken token) => FindClaimFault(token) is null
        ? [.. ClaimPath.ReadRoles(token, entry.RoleClaim).SelectMany(value => roles.GetValueOrDefault(value, []))]
        : null;

    private async Task<string?> VerifyOrRefreshAsync(JsonWebToken token, DiscoveredKeys source)
    {
        var startedBefore = source.Started;
        while (true)
        {
            var seen = source.Current;
            if (await VerifyAsync(token, seen.Keys).ConfigureAwait(false) is { } key)
                return key;
            if (seen.Number <= startedBefore && source.RefreshAsync(seen) is { } refresh)
            {
                await refresh.ConfigureAwait(false);
                continue;
            }
            return seen.Failure is null || seen.Keys.Keys.Any(known => known.KeyId == token.Kid)
                ? null
                : throw new AccessDeniedException(
                    $"the token cannot be verified: the server cannot fetch the keys of its issuer {entry.Issuer}."
                        + " The server's log has the cause",
                    isUser: false)
                {
                    IsTransient = true,
                };
        }
    }

    /// <summary>Checks the signature and the issuer. The other claims are checked by this class.</summary>
    private async Task<string?> VerifyAsync(JsonWebToken token, SigningKeySet keys)
    {
        var checks = new TokenValidationParameters
        {
            ValidIssuer = entry.Issuer,
            ValidAlgorithms = algorithms,
            IssuerSigningKeyResolver = (_, _, _, _) => keys.Keys,
            AudienceValidator = static (_, _, _) => true,
            LifetimeValidator = static (_, _, _, _) => true,
        };
        var result = await handler.ValidateTokenAsync(token, checks).ConfigureAwait(false);
        return result.IsValid ? SigningKeySet.ThumbprintOf(token.SigningKey) : null;
    }

    private string? FindClaimFault(JsonWebToken token)
    {
        var audiences = entry.AudienceClaim is { } claim ? ClaimPath.Read(token, claim) : token.Audiences;
        if (!audiences.Any())
            return $"has no claim {entry.AudienceClaim ?? "aud"} (see \"audienceClaim\" in the users file)";
        if (!audiences.Contains(entry.Audience))
            return "is for another audience";
        return entry.RequiredClaims?.Where(one => !ClaimPath.ReadRoles(token, one.Key).Contains(one.Value))
            .Select(one => $"does not have the required value in its claim {one.Key}").FirstOrDefault();
    }

    private bool IsCurrent(JsonWebToken token)
    {
        var now = time.GetUtcNow().UtcDateTime;
        return token.ValidFrom <= now + Skew && now - Skew < token.ValidTo;
    }

    private static AccessDeniedException Invalid(string cause) => new($"the token {cause}", isUser: false);

    private static SigningKeySet ReadKeys(string path) => SigningKeySet.Parse(SmallFile.ReadText(path)) switch
    {
        null => throw new InvalidOperationException($"{path} is not a JSON web key set"),
        { Keys.Count: 0 } => throw new InvalidOperationException($"{path} holds no RSA or EC key under \"keys\""),
        var keys => keys,
    };
}
