using System.Diagnostics.Metrics;

namespace Divvy;

/// <summary>The buckets of histograms in seconds. The default ones are meant for milliseconds.</summary>
/// <remarks>The projects that need them have no reference in common, so each compiles this file.</remarks>
internal static class DurationBuckets
{
    public static readonly InstrumentAdvice<double> Seconds = new()
    {
        HistogramBucketBoundaries =
            [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 300],
    };
}
