namespace Divvy.Consensus.Mvcc.Watching;

/// <summary>Why a watch was not created.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum WatchRefusal
{
    None,
    EmptyRange,
    DuplicateId,
    TooManyWatchers,

    /// <summary>The token that the client sent is not known.</summary>
    InvalidToken,

    /// <summary>Authentication is enabled, and the client did not identify itself.</summary>
    UserNameEmpty,

    /// <summary>Users or roles kept changing while the client's rights were looked at.</summary>
    OldAuthRevision,

    PermissionDenied,

    /// <summary>The range includes values of a namespace, whose changes no watch sees.</summary>
    ValuesOnly,
}
