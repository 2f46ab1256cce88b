namespace Divvy.Access.Roles;

/// <summary>The caller of a request. It can be kept while a stream or page is open: every check uses the current state,
/// so an expired token or session, or a changed users file, takes effect immediately. Thread-safe.</summary>
/// <param name="name">The user.</param>
/// <param name="own">The user's grants now; null: the caller is no user, or none any more.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Caller(string name, Func<IReadOnlyList<Grant>?> own)
{
    public const string AnonymousName = "anonymous";

    public string Name => name;

    /// <summary>Where the request came from.</summary>
    public string Address { get; init; } = "";

    /// <summary>The roles that the caller has without logging in.</summary>
    public IReadOnlyList<Grant> Common { get; init; } = [];

    /// <summary>What to do about being no user.</summary>
    internal string Advice { get; init; } = "log in";

    /// <inheritdoc cref="AccessOptions.StrictRoles"/>
    internal bool HasStrictRoles { get; init; }

    public bool IsUser => own() is not null;

    public IEnumerable<Grant> Grants => Common.Concat(own() ?? []);

    /// <summary>Whether it has a role in a namespace; with null, in all of them.</summary>
    public bool May(AccessRole role, string? space) =>
        GrantsThatInclude(role).Any(grant => grant.Namespace is null || grant.Namespace == space);

    public bool May(AccessRule rule, string? space) => rule.Role is not { } role
        || (rule.IsOfAnyNamespace ? GrantsThatInclude(role).Any() : May(role, space));

    /// <exception cref="AccessDeniedException">The caller lacks the role.</exception>
    public void Demand(AccessRule rule, string? space)
    {
        if (May(rule, space))
            return;
        var needed = rule is { IsOfAnyNamespace: true, Role: AccessRole.Monitor }
            ? "a role"
            : $"the role {new Grant(rule.Role!.Value, space)}";
        var held = Grants.Any() ? string.Join(", ", Grants.Distinct()) : "none";
        throw new AccessDeniedException(
            IsUser ? $"this needs {needed}, and {name} has {held}" : $"this needs a user with {needed}: {Advice}",
            IsUser);
    }

    private IEnumerable<Grant> GrantsThatInclude(AccessRole role) =>
        Grants.Where(grant => grant.Includes(role, HasStrictRoles));
}
