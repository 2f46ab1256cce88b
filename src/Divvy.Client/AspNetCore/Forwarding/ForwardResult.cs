using Divvy.Client.Routing;

namespace Divvy.Client.AspNetCore.Forwarding;

/// <summary>What became of one attempt.</summary>
/// <param name="Outcome">Whether the caller has its response, and if not, how far the request came.</param>
/// <param name="MayRetry"><see cref="RetryPolicy"/> allows a retry, and the body can be read again.</param>
/// <param name="Reason">Why there is no response, for people.</param>
internal sealed record ForwardResult(AttemptOutcome Outcome, bool MayRetry, string Reason)
{
    public static readonly ForwardResult Completed = new(AttemptOutcome.Completed, false, "");
}
