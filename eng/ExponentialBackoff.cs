namespace Divvy;

/// <summary>The delay before a retry: it doubles with every failure, up to a maximum. Callers add their own jitter.
/// </summary>
/// <remarks>The projects that need it have no reference in common, so each compiles this file.</remarks>
internal static class ExponentialBackoff
{
    private const int MaxDoublings = 62;

    /// <param name="failures">How many attempts have failed, from 1.</param>
    /// <param name="first">The delay after the first failure.</param>
    /// <param name="max">The maximum delay.</param>
    public static TimeSpan Delay(int failures, TimeSpan first, TimeSpan max) =>
        TimeSpan.FromTicks(Delay(failures, first.Ticks, max.Ticks));

    /// <summary>The same in any unit. It cannot overflow.</summary>
    public static long Delay(int failures, long first, long max)
    {
        var doublings = Math.Clamp(failures - 1, 0, MaxDoublings);
        return first > max >> doublings ? max : first << doublings;
    }
}
