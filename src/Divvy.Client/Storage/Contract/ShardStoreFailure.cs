namespace Divvy.Client.Storage;

/// <summary>Why a <see cref="ShardStore"/> operation failed. Except for <see cref="OutcomeUnknown"/>, nothing was
/// written.</summary>
public enum ShardStoreFailure
{
    /// <summary>This instance does not own the key's shard.</summary>
    NotOwner,

    /// <summary>A key, value or transaction exceeds its size limit.</summary>
    TooLarge,

    /// <summary>The shard or the store is full.</summary>
    Full,

    /// <summary>Too many writes are queued for the shard.</summary>
    Overloaded,

    /// <summary>The servers or the database rejected the operation. The message contains the reason.</summary>
    Refused,

    /// <summary>The write may have been applied, or may still be applied, at most once.</summary>
    OutcomeUnknown,

    /// <summary>The stored value does not match the requested type, and no migration applies.</summary>
    Unreadable,

    /// <summary>The database or the servers cannot be reached. The message contains the reason.</summary>
    Unavailable,
}
