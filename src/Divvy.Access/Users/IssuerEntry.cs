namespace Divvy.Access.Users;

/// <summary>An issuer of JSON web tokens in the users file.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record IssuerEntry
{
    /// <summary>The tokens' <c>iss</c>.</summary>
    public required string Issuer { get; init; }

    /// <summary>Their <c>aud</c>.</summary>
    public required string Audience { get; init; }

    /// <summary>The claim that holds <see cref="Audience"/>, such as <c>client_id</c>; null: <c>aud</c>.</summary>
    public string? AudienceClaim { get; init; }

    /// <summary>Claims that must have these values, such as <c>token_use</c>; null: none.</summary>
    public IReadOnlyDictionary<string, string>? RequiredClaims { get; init; }

    /// <summary>A file with its JSON web key set; null: by OpenID Connect's discovery.</summary>
    public string? Keys { get; init; }

    /// <summary>The URL of the discovery document; null: the well-known one below <see cref="Issuer"/>.</summary>
    public string? DiscoveryUrl { get; init; }

    /// <summary>A PEM file with the certificate authorities to trust in discovery; null: the machine's.</summary>
    public string? CaFile { get; init; }

    /// <summary>A file with a bearer token to send in discovery; null: none is sent.</summary>
    public string? TokenFile { get; init; }

    /// <summary>The claim with the user's name: its name, or a path with dots.</summary>
    public string NameClaim { get => field ?? "sub"; init; }

    /// <summary>The claim with the user's groups, roles or scopes: its name, or a path with dots.</summary>
    public string RoleClaim { get => field ?? "groups"; init; }

    /// <summary>The roles for each value of <see cref="RoleClaim"/>.</summary>
    public required IReadOnlyDictionary<string, string[]> Roles { get; init; }
}
