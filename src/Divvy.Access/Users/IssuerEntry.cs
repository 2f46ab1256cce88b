namespace Divvy.Access.Users;

/// <summary>An issuer of JSON web tokens in the users file.</summary>
public sealed record IssuerEntry
{
    /// <summary>The tokens' <c>iss</c>.</summary>
    public required string Issuer { get; init; }

    /// <summary>Their <c>aud</c>.</summary>
    public required string Audience { get; init; }

    /// <summary>A file with its JSON web key set; null: by OpenID Connect's discovery.</summary>
    public string? Keys { get; init; }

    public string NameClaim { get; init; } = "sub";

    public string RoleClaim { get; init; } = "groups";

    /// <summary>The roles for each value of <see cref="RoleClaim"/>.</summary>
    public required IReadOnlyDictionary<string, string[]> Roles { get; init; }
}
