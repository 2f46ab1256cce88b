namespace Divvy.Core.Planning;

/// <summary>Whether an instance accepts shards.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum InstanceStatus
{
    /// <summary>The instance accepts shards.</summary>
    Active,

    /// <summary>The instance keeps its shards but accepts no new ones.</summary>
    Cordoned,

    /// <summary>All shards are being moved off the instance.</summary>
    Draining,
}
