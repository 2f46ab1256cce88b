namespace Divvy.Core.Assignment;

/// <summary>Which part of its work an instance could not do.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum TroubleKind
{
    /// <summary>The next owner failed to prepare. The owner keeps serving.</summary>
    Prepare,

    /// <summary>The owner failed to activate the shard. No instance serves it.</summary>
    Activate,

    /// <summary>The owner failed to release the shard. It keeps serving.</summary>
    Yield,
}
