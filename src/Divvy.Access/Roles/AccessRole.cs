namespace Divvy.Access.Roles;

/// <summary>What somebody may do in a namespace. Every role may view; an admin may do everything.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum AccessRole
{
    /// <summary>Can read state and follow the routing table.</summary>
    View,

    /// <summary>Moves shards and drains instances.</summary>
    Operate,

    /// <summary>Owns shards and their state.</summary>
    Host,

    /// <summary>Changes and deletes the namespace.</summary>
    Admin,
}
