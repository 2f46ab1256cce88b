namespace Divvy.Node.Clustering;

/// <summary>How far a node has come.</summary>
internal enum NodePhase
{
    /// <summary>It opens its store, or catches up.</summary>
    Starting,

    /// <summary>It has no store, and wants to be added.</summary>
    Seeking,

    /// <summary>A member that has caught up.</summary>
    Ready,

    /// <summary>It wants to be removed.</summary>
    Leaving,
}
