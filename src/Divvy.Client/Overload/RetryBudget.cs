namespace Divvy.Client.Overload;

/// <summary>How often an instance that failed or refused is asked again, by all requests together. Reads no
/// clock.</summary>
/// <remarks>Time and answers fill it. A second attempt that is answered pays for two more, so that those who waited
/// for an instance are all through soon after it is well.</remarks>
internal sealed class RetryBudget
{
    public const int Most = 100;
    public const int PerSecond = 20;

    private const double PerAnswer = 0.2;
    private const double PerAnsweredRetry = 2;

    private double left = Most;
    private long? filledMs;

    public void Earn(bool wasRetry) => left = Math.Min(Most, left + (wasRetry ? PerAnsweredRetry : PerAnswer));

    public bool TrySpend(long nowMs)
    {
        left = Math.Min(Most, left + ((nowMs - (filledMs ?? nowMs)) * PerSecond / 1_000.0));
        filledMs = nowMs;
        if (left < 1)
            return false;
        left--;
        return true;
    }
}
