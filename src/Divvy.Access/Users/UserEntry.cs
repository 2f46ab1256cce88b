namespace Divvy.Access.Users;

/// <summary>A user in the users file.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UserEntry
{
    public required string Name { get; init; }

    public IReadOnlyList<string> Roles { get => field ?? []; init; }

    /// <summary>Hashes, as <see cref="StaticToken.HashOf"/> writes them.</summary>
    public IReadOnlyList<string> Tokens { get => field ?? []; init; }

    /// <summary>The common name of the user's client certificates.</summary>
    public string? Certificate { get; init; }
}
