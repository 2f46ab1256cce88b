namespace Divvy.Access.Roles;

/// <summary>The access requirement of a route, stored in its endpoint metadata.</summary>
/// <param name="Role">Needed in the namespace of the route value <c>ns</c>, without one in all namespaces; null: no
/// authentication is needed.</param>
/// <param name="Verb">The action name in the audit log; null: it is not recorded.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AccessRule(AccessRole? Role, string? Verb = null)
{
    public static AccessRule Anybody { get; } = new(Role: null);

    public static AccessRule View { get; } = new(AccessRole.Monitor);

    public static AccessRule ViewAny { get; } = new(AccessRole.Monitor) { IsOfAnyNamespace = true };

    /// <summary>Whether the role in any namespace is enough. The handler limits the caller to its own namespaces.
    /// </summary>
    public bool IsOfAnyNamespace { get; init; }

    /// <summary>Where a browser without a user is sent, with <c>?next=</c>; null: it is rejected.</summary>
    public string? LoginPath { get; init; }

    /// <summary>No page of this server uses the route, so pages are rejected even under the server's host name.
    /// </summary>
    internal bool IsForPrograms { get; init; }

    /// <summary>The handler streams without checking its caller again, so the request is aborted when the caller loses
    /// the role.</summary>
    internal bool EndsWithRole { get; init; }

    /// <summary>The body can hold users' data, so the audit log gets the query instead.</summary>
    internal bool HasPrivateBody { get; init; }

    /// <summary>The query parameter that marks a request as a later page of a long run. Such requests are recorded once
    /// a minute, or when they fail. Null: the action has no pages.</summary>
    internal string? PageParameter { get; init; }
}
