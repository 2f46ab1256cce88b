namespace Divvy.Rpc.Client;

/// <summary>Exponential backoff between rounds over the endpoints, with jitter over their upper half, so that clients
/// that failed together do not return together.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RetryBackoff
{
    /// <param name="round">How many rounds over all endpoints failed, from 1.</param>
    /// <param name="lowest">The delay after the first round.</param>
    /// <param name="highest">The maximum delay.</param>
    /// <param name="dice">Uniform in [0, 1).</param>
    public static TimeSpan Pause(int round, TimeSpan lowest, TimeSpan highest, double dice) =>
        ExponentialBackoff.Delay(round, lowest, highest) * (0.5 + (dice / 2));
}
