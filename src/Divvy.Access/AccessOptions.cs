namespace Divvy.Access;

/// <summary>Who is let in. Without either setting: callers on loopback, and those with a client certificate, as
/// admins.</summary>
public sealed class AccessOptions
{
    /// <summary>Users and issuers; read again when it changes. With it, loopback is like any other address.</summary>
    public string? UsersFile { get; set; }

    /// <summary>The roles of everybody, such as <c>view,host:game</c>. Default: none.</summary>
    public string? Anonymous { get; set; }
}
