namespace Divvy.Client.Calls;

/// <summary>The reason why a call failed.</summary>
public enum ShardCallFailure
{
    /// <summary>No owner responded before the deadline. The message contains the last reason.</summary>
    DeadlineExceeded,

    /// <summary>The connection failed, or the owner lost the shard, while the call was in flight.</summary>
    Interrupted,

    /// <summary>The handler threw an exception. The message includes the exception's message.</summary>
    HandlerFailed,

    /// <summary>The owner has no handler for this call: it is not registered, or the owner runs an older
    /// version.</summary>
    UnknownCall,

    /// <summary>The owner could not deserialize the request, or this process could not serialize it.</summary>
    InvalidRequest,

    /// <summary>The reply could not be deserialized.</summary>
    InvalidReply,

    /// <summary>The request exceeds the owner's size limit.</summary>
    RequestTooLarge,

    /// <summary>The reply exceeds this process's size limit.</summary>
    ReplyTooLarge,

    /// <summary>A key was used in a namespace that lists its shards by name, or a shard was removed during a call to
    /// all shards.</summary>
    NoSuchShard,

    /// <summary>More calls are waiting for the owner than it can handle before this call's deadline.</summary>
    Overloaded,

    /// <summary>The caller does not satisfy the handler's authorization policy.</summary>
    Forbidden,
}
