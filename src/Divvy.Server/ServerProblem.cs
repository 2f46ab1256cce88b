namespace Divvy.Server;

/// <summary>The reason why a server cannot start or continue.</summary>
public enum ServerProblem
{
    /// <summary>A setting is invalid or conflicts with another setting.</summary>
    Setting,

    /// <summary>A file, or the cluster's record of this member, is missing or belongs to another member.</summary>
    NotFound,

    /// <summary>A port or the data directory is in use.</summary>
    InUse,

    /// <summary>The cluster to join does not respond.</summary>
    Unreachable,

    /// <summary>The disk failed, or its data is damaged.</summary>
    Disk,
}
