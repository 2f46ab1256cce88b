namespace Divvy.StorageFormats;

/// <summary>What happens to a piece of stored work.</summary>
internal enum WorkInput
{
    /// <summary>An attempt has succeeded.</summary>
    Success,

    /// <summary>An attempt has succeeded, but its result cannot be stored.</summary>
    LostResult,

    /// <summary>An attempt has failed, and the retry policy allows another.</summary>
    Failure,

    /// <summary>An attempt has failed, and the retry policy allows no other.</summary>
    LastFailure,

    /// <summary>The method has said that the work cannot be done.</summary>
    Rejection,

    /// <summary>The last attempt has failed because the owner's version cannot run the work, or crashes in it.
    /// </summary>
    Mismatch,

    /// <summary>The entity or an operator cancels it.</summary>
    Cancel,

    /// <summary>The entity sets another timer with the same name.</summary>
    Replace,

    /// <summary>The entity that stores it is deleted.</summary>
    Delete,

    /// <summary>The entity has been idle for too long. It stays if any of its work is kept.</summary>
    Expire,

    /// <summary>An operator retries it.</summary>
    Retry,

    /// <summary>An operator drops it.</summary>
    Drop,

    /// <summary>An operator drops it, and says that its failure handler must not run.</summary>
    Discard,

    /// <summary>An operator drops it while it is pending, and not parked.</summary>
    Withdraw,
}
