namespace Divvy.Core.Assignment;

/// <summary>What an instance acknowledges about a role that it was given.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum AckKind
{
    /// <summary>Prepared: may become the owner.</summary>
    Ready,

    /// <summary>Its handlers have returned: the shard may be served (R22). Without a new owner in the record it is for
    /// measurements.</summary>
    Active,

    /// <summary>The last local handler returned and its responses were sent (R13).</summary>
    Yielded,

    /// <summary>Holds nothing of the shard any more. For events.</summary>
    Dropped,

    /// <summary>A handler failed or did not return: another instance should be chosen, or the shard stays where it
    /// is.</summary>
    Failed,
}
