namespace Divvy.Access.Roles;

/// <summary>What somebody may do in a namespace. Every role includes <see cref="Monitor"/>, and an admin may do
/// everything.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum AccessRole
{
    /// <summary>The role of earlier versions for both <see cref="Monitor"/> and <see cref="Call"/>.</summary>
    View,

    /// <summary>Moves shards and drains instances.</summary>
    Operate,

    /// <summary>Owns shards and their state.</summary>
    Host,

    /// <summary>Changes and deletes the namespace.</summary>
    Admin,

    /// <summary>Reads the status of the namespace. It gets no credential for instances.</summary>
    Monitor,

    /// <summary>Follows the routing table, and gets the credential with which to call handlers and entities.</summary>
    Call,
}
