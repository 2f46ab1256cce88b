namespace Divvy.Core.Streams;

/// <summary>Why a lease's row is written.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum LeasePurpose
{
    /// <summary>To show that its owner is alive.</summary>
    Renew,

    /// <summary>To own it: nobody does, its owner is silent, or it was handed over.</summary>
    Take,

    /// <summary>To ask its owner for it.</summary>
    Ask,

    /// <summary>To hand it off to the worker that requested it.</summary>
    HandOver,

    /// <summary>To release it for any worker.</summary>
    Release,

    /// <summary>To record how far its shard is processed.</summary>
    Checkpoint,

    /// <summary>To announce a checkpoint, the first of two phases.</summary>
    Announce,

    /// <summary>To record that its shard is fully processed.</summary>
    Finish,
}
