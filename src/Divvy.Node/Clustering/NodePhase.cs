namespace Divvy.Node.Clustering;

/// <summary>How far a node has come.</summary>
internal enum NodePhase
{
    /// <summary>It opens its store, catches up, or never takes a member.</summary>
    Starting,

    /// <summary>It has no store, and wants to be added. It may run as a memberless node meanwhile.</summary>
    Seeking,

    /// <summary>A member that has caught up.</summary>
    Ready,

    /// <summary>It wants to be removed.</summary>
    Leaving,
}
