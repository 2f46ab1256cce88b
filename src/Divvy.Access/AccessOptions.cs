namespace Divvy.Access;

/// <summary>Access control options. Without a users file, callers on loopback and callers with a client certificate
/// are admins.</summary>
public sealed class AccessOptions
{
    /// <summary>The path of the file that lists users and token issuers. It is reloaded when it changes. When it is
    /// set, loopback callers get no special access.</summary>
    public string? UsersFile { get; set; }

    /// <summary>The roles granted to every caller, such as <c>monitor,host:game</c>. Default: none.</summary>
    public string? Anonymous { get; set; }

    /// <summary>Whether only the roles <c>call</c>, <c>host</c> and <c>admin</c> can call handlers and entities.
    /// Default: false, so that the roles of earlier versions keep their rights.</summary>
    public bool StrictRoles { get; set; }
}
