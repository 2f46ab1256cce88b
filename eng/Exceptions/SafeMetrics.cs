using System.Diagnostics;
using System.Diagnostics.Metrics;
using Tags = System.ReadOnlySpan<System.Collections.Generic.KeyValuePair<string, object?>>;

namespace Divvy;

// Publishes measurements. The application's listeners run inside these calls, and what they throw is reported.
[Microsoft.CodeAnalysis.Embedded]
internal static class SafeMetrics
{
    private const string Place = "A MeterListener";

    public static void Measure<T>(this Instrument<T> instrument, T value, params Tags tags)
        where T : struct
    {
        if (instrument.Enabled)
            instrument.Measure(value, new TagList(tags));
    }

    public static void Measure<T>(this Instrument<T> instrument, T value, in TagList tags)
        where T : struct
    {
        try
        {
            if (instrument is Counter<T> counter)
                counter.Add(value, tags);
            else if (instrument is Histogram<T> histogram)
                histogram.Record(value, tags);
            else if (instrument is Gauge<T> gauge)
                gauge.Record(value, tags);
            else
                ((UpDownCounter<T>)instrument).Add(value, tags);
        }
        catch (Exception failure)
        {
            ContainedFailures.Report(Place, failure);
        }
    }
}
