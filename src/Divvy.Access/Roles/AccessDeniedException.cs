namespace Divvy.Access.Roles;

/// <summary>Thrown when a caller is rejected. The message is meant for that caller and contains no secrets.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AccessDeniedException(string message, bool isUser) : Exception(message)
{
    /// <summary>Whether the caller is a known user. If false, logging in may help.</summary>
    public bool IsUser => isUser;

    /// <summary>The credential could not be checked, so a retry may succeed.</summary>
    internal bool IsTransient { get; init; }
}
