namespace Divvy.Client.Calls;

/// <summary>Tells a <see cref="ShardCaller"/> which replies of Divvy's own handlers have no outcome yet. Thread-safe.
/// </summary>
internal interface IReplyPolicy
{
    /// <summary>Returns why the request must be sent again; null: the reply is final.</summary>
    /// <param name="request">The request, which it can mark as a retry.</param>
    /// <param name="reply">The reply to its last attempt.</param>
    /// <param name="elapsed">The time since its first attempt.</param>
    string? FindRetryReason(object request, object reply, TimeSpan elapsed);
}
