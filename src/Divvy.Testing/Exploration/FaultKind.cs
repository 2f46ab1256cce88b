namespace Divvy.Testing;

/// <summary>What can go wrong at a step. A line for a replay has these names in kebab case.</summary>
internal enum FaultKind
{
    /// <summary>The instance crashes, and the commit or the attempt does not happen.</summary>
    CrashBefore,

    /// <summary>It crashes once the step has happened, and before anything has learned of that.</summary>
    CrashAfter,

    /// <summary>The shard moves to another instance while the step is in progress.</summary>
    Move,

    /// <summary>An attempt of an effect succeeds, and is reported as timed out.</summary>
    Timeout,

    /// <summary>The same, and the effect gets no further attempt.</summary>
    FinalTimeout,

    /// <summary>An attempt does not reach its provider, and the effect gets no further one.</summary>
    Outage,

    /// <summary>A request is handled, but its sender does not get the response.</summary>
    LostResponse,

    /// <summary>Two copies of a request arrive at the same time.</summary>
    Repeat,

    /// <summary>A copy of a request arrives when the scenario next settles.</summary>
    LateRepeat,

    /// <summary>A callback arrives before the effect that has caused it returns its result.</summary>
    Early,

    /// <summary>A point inside an effect throws, or a request of an effect finds no connection.</summary>
    Error,

    /// <summary>A request of an effect does not reach its provider, and gets the status 503.</summary>
    Unavailable,
}
