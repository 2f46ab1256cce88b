namespace Divvy.Gateway;

/// <summary>Specifies which reads a gateway serves from its cache.</summary>
public enum CacheMode
{
    /// <summary>Only reads of keys that are currently hot.</summary>
    Auto,

    /// <summary>All reads.</summary>
    On,

    /// <summary>None: every request reaches the owner of its key.</summary>
    Off,
}
