using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>What a message records about its failed attempts.</summary>
internal static class FailedAttempts
{
    /// <summary>All attempts that wait for the end of a rollout count as one, which shows that the work is failing.
    /// They do not use up the time of its policy.</summary>
    public static Message Add(Message message, EntityReply failure, long nowMs) => new(message)
    {
        Attempts = failure.AwaitsRollout ? Math.Max(1, message.Attempts) : message.Attempts + 1,
        Error = failure.Cause,
        FirstFailedMs = message.FirstFailedMs > 0 || failure.AwaitsRollout ? message.FirstFailedMs : nowMs,
    };

    /// <summary>How long a sender waits after a failed attempt. An older receiver does not state it.</summary>
    public static TimeSpan DelayOf(Message failed, EntityReply reply) => reply.HasRetryAfterMs
        ? TimeSpan.FromMilliseconds(reply.RetryAfterMs)
        : TimerPolicy.RetryDelay(failed.Attempts);
}
