namespace Divvy.Client.Routing;

/// <summary>How one attempt to reach the owner of a shard ended, whatever the transport.</summary>
internal enum AttemptOutcome : byte
{
    /// <summary>There is a response for the caller, or the caller has gone.</summary>
    Completed,

    /// <summary>The request never left, because there was no connection.</summary>
    NotSent,

    /// <summary>The shard is elsewhere (421). Nothing was executed.</summary>
    Misdirected,

    /// <summary>The instance cannot serve the shard now (503). Nothing was executed.</summary>
    NotExecuted,

    /// <summary>The instance lost the shard or the next owner (503). The request may have been executed.</summary>
    Interrupted,

    /// <summary>The connection broke before a response began. The request may have been executed.</summary>
    Broken,

    /// <summary>The sender gave it up in favor of another attempt. The request may have been executed.</summary>
    Abandoned,

    /// <summary>The time ran out, or the response was cut off. The request may have been executed.</summary>
    Unanswered,
}
