namespace Divvy.Entities;

/// <summary>Why a call to an entity failed.</summary>
public enum EntityFailure
{
    /// <summary>The method threw an exception.</summary>
    MethodFailed,

    /// <summary>The owner does not have the class or the method: it is not registered, or of another version.</summary>
    UnknownMethod,

    /// <summary>The stored state or an argument does not match its type, or the owner's version does not know an
    /// argument.</summary>
    Unreadable,

    /// <summary>The call would wait for an entity that waits for it.</summary>
    Cycle,

    /// <summary>The method did not return within <see cref="EntityOptions.TurnTimeout"/>.</summary>
    TimedOut,

    /// <summary>The idempotency key was used for another method or other arguments.</summary>
    KeyReused,

    /// <summary>The state, a reply, a message or the changes of the turn exceed a size limit.</summary>
    TooLarge,

    /// <summary>The shard or the store is full.</summary>
    Full,

    /// <summary>Too many calls wait for the entity, or too many of its messages are undelivered.</summary>
    Overloaded,

    /// <summary>The owner or its store did not respond within <see cref="EntityOptions.CallTimeout"/>, or rejected the
    /// call.</summary>
    Unavailable,

    /// <summary>The method or endpoint ran again after a crash or failure, and did not make the calls that its earlier
    /// run has made. Those calls may have taken effect.</summary>
    OutcomeUnknown,

    /// <summary>The calling process does not meet the <c>[Authorize]</c> policy of the class or method, or an
    /// <see cref="ITurnFilter"/> has denied the turn.</summary>
    Forbidden,

    /// <summary>The entity was deleted, expired or cleared its state while the caller waited for a result.</summary>
    Deleted,
}
