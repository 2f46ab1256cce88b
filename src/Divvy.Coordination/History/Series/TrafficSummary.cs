using Divvy.Rpc;

namespace Divvy.Coordination.History.Series;

/// <summary>The sum of the points in a period.</summary>
/// <param name="Seconds">How many seconds of the period were reported. 0: it is a gap.</param>
/// <param name="Requests">Requests that ended at an owner or a gateway, including the errors.</param>
/// <param name="Errors">Requests that ended with an exception or a server error.</param>
/// <param name="Unanswered">Requests for which a caller got no response from an owner.</param>
internal readonly record struct TrafficSummary(int Seconds, long Requests, long Errors, long Unanswered)
{
    public long Failures => Errors + Unanswered;

    public double? Rate => PerSecond(Requests);

    /// <summary>The fraction of all requests that failed.</summary>
    public double? FailedShare => Requests + Unanswered > 0 ? (double)Failures / (Requests + Unanswered) : null;

    /// <summary>The mean of the points' medians, weighted by their requests.</summary>
    public double? P50Ms => Requests > 0 ? MedianSum / Requests : null;

    /// <summary>The highest of the points.</summary>
    public double? P99Ms => Requests > 0 ? LatencyBuckets.MillisecondsOf(HighestP99) : null;

    private double MedianSum { get; init; }

    private int HighestP99 { get; init; }

    public double? PerSecond(long count) => Seconds > 0 ? (double)count / Seconds : null;

    public TrafficSummary Add(in TrafficPoint point) => new(
        Seconds + point.Seconds, Requests + point.Requests, Errors + point.Errors, Unanswered + point.Unanswered)
    {
        MedianSum = MedianSum + (point.Requests * LatencyBuckets.MillisecondsOf(point.P50)),
        HighestP99 = Math.Max(HighestP99, point.P99),
    };
}
