using System.Text.Json.Nodes;
using Divvy.Consensus.Auth;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Divvy.Store.Auth;

/// <summary>JSON web tokens with etcd's claims: the user, the revision of users and roles at the login, and the expiry.
/// Members keep nothing about them, so they outlive restarts. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SignedTokens
{
    private const string UserClaim = "username";
    private const string RevisionClaim = "revision";
    private const string EndClaim = "exp";
    private const string StartClaim = "nbf";

    private readonly JsonWebTokenHandler handler = new() { SetDefaultTimesOnTokenCreation = false };
    private readonly SigningCredentials? signing;
    private readonly TokenValidationParameters validation;
    private readonly TimeSpan timeToLive;

    private SignedTokens(string method, SecurityKey key, bool canSign, TimeSpan timeToLive)
    {
        this.timeToLive = timeToLive;
        signing = canSign ? new SigningCredentials(key, method) : null;
        validation = new TokenValidationParameters
        {
            IssuerSigningKey = key,
            ValidAlgorithms = [method],
            ValidateIssuer = false,
            ValidateAudience = false,
            // That is done by the store's clock.
            ValidateLifetime = false,
        };
    }

    /// <param name="method">RS, PS, ES or HS with 256, 384 or 512, for example <c>RS256</c>.</param>
    /// <param name="privateKeyPath">The key (PEM), or the secret of HS; null: tokens are checked, none is made.</param>
    /// <param name="publicKeyPath">The public key or a certificate (PEM); not needed beside the private key.</param>
    /// <param name="timeToLive">How long a token is valid from the login on.</param>
    /// <exception cref="ArgumentException">The arguments are invalid.</exception>
    public static SignedTokens Load(string method, string? privateKeyPath, string? publicKeyPath, TimeSpan timeToLive)
    {
        try
        {
            var key = SigningKeys.Load(method, privateKeyPath, publicKeyPath);
            return new SignedTokens(method, key, privateKeyPath is not null, timeToLive);
        }
        catch (Exception failure) when (failure is ArgumentException or IOException or UnauthorizedAccessException)
        {
            throw new ArgumentException($"tokens cannot be signed with '{method}': {failure.Message}", failure);
        }
    }

    /// <summary>Null: there is no private key.</summary>
    internal string? Issue(Caller caller, DateTimeOffset now)
    {
        var claims = new JsonObject
        {
            [UserClaim] = caller.User,
            [RevisionClaim] = caller.AuthRevision,
            [EndClaim] = (now + timeToLive).ToUnixTimeSeconds(),
        };
        return signing is null ? null : handler.CreateToken(claims.ToJsonString(), signing);
    }

    /// <summary>Whose a token is; null: it is not good.</summary>
    internal async ValueTask<Caller?> ReadAsync(string text, DateTimeOffset now)
    {
        var result = await handler.ValidateTokenAsync(text, validation).ConfigureAwait(false);
        if (result is not { IsValid: true, SecurityToken: JsonWebToken token })
            return null;
        var second = now.ToUnixTimeSeconds();
        if (!token.TryGetPayloadValue(EndClaim, out long end) || second > end
            || (token.TryGetPayloadValue(StartClaim, out long start) && second < start))
            return null;
        // A caller without a name would be the member itself.
        return token.TryGetPayloadValue(UserClaim, out string user) && !string.IsNullOrEmpty(user)
            && token.TryGetPayloadValue(RevisionClaim, out long revision)
                ? new Caller(user, revision)
                : null;
    }
}
