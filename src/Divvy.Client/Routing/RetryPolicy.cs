using Divvy.Core.Identity;
using Divvy.Core.Routing;

namespace Divvy.Client.Routing;

/// <summary>Decides what follows an attempt to reach the owner of a shard. It does no I/O and reads no clock.</summary>
/// <remarks>Three transports follow it: HttpClient requests (the gateway's among them), requests that an instance
/// forwards, and typed calls. Each sends to the owner in the routing table and translates the result into an
/// <see cref="AttemptOutcome"/>. A request that was certainly not executed is retried. One that may have been executed
/// is retried only if it is idempotent. Before the retry, the router learns the route that the rejection names, and
/// <see cref="RetryDelay"/> waits for a new route or the end of the backoff.</remarks>
internal static class RetryPolicy
{
    private const int AttemptsWithoutDelay = 4;

    public static bool MayHaveRun(AttemptOutcome outcome) =>
        outcome is not (AttemptOutcome.NotSent or AttemptOutcome.Misdirected or AttemptOutcome.NotExecuted);

    /// <param name="outcome">How the attempt ended.</param>
    /// <param name="isIdempotent">Executing the request twice does no harm.</param>
    /// <param name="canResend">The body is still available after it was sent.</param>
    public static bool MayRetry(AttemptOutcome outcome, bool isIdempotent, bool canResend = true) => outcome switch
    {
        AttemptOutcome.NotSent => true,
        AttemptOutcome.Completed or AttemptOutcome.Unanswered => false,
        _ => canResend && (isIdempotent || !MayHaveRun(outcome)),
    };

    /// <summary>The route that a rejection names, or null if it says no more than the known route.</summary>
    public static RouteEntry? NewerRoute(
        RouteEntry known, Revision revision, Generation generation, SessionRef? owner, string? address) =>
        address is null || revision <= known.Revision
            ? null
            : known with { Revision = revision, Generation = generation, Owner = owner, Address = address };

    /// <summary>The same for a rejection from another instance, which does not name the owner's session.</summary>
    public static RouteEntry? NewerRoute(
        RouteEntry known, long revision, long generation, string? owner, string? address) =>
        address is null || revision <= known.Revision.Value
            ? null
            : NewerRoute(
                known, new Revision(revision), new Generation(generation),
                owner is null ? null : new SessionRef(new InstanceId(owner), SessionId.None), address);

    /// <summary>Whether a request that has a new route already must wait for the whole backoff. It must if it keeps
    /// going back and forth.</summary>
    public static bool DelaysNewRoute(int attempts) => attempts > AttemptsWithoutDelay;

    /// <summary>The <c>reason</c> tag of the retry metric.</summary>
    public static string ReasonOf(AttemptOutcome outcome) => outcome switch
    {
        AttemptOutcome.Misdirected => "misdirected",
        AttemptOutcome.NotSent or AttemptOutcome.Broken => "connection",
        AttemptOutcome.Abandoned => "abandoned",
        _ => "unavailable",
    };
}
