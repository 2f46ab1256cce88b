namespace Divvy.Client.Storage;

/// <summary>What follows a failed attempt to commit a batch.</summary>
internal enum CommitStep
{
    /// <summary>Another server is asked at once.</summary>
    AskNext,

    /// <summary>The batch is sent again after a delay.</summary>
    Wait,

    /// <summary>Nothing was stored, and the batch's transactions fail.</summary>
    Reject,

    /// <summary>The engine no longer has the owner's claim, so the shard is closed.</summary>
    Fence,
}
