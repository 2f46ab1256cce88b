using System.Diagnostics;
using System.Diagnostics.Metrics;
using Divvy.Client.Hosting;

namespace Divvy.Client.Calls;

/// <summary>Spans and durations of calls; next to nothing while nobody listens.</summary>
internal static class CallTelemetry
{
    private static readonly ActivitySource Source = new(ClientMetrics.MeterName);
    private static readonly Meter Meter = new(ClientMetrics.MeterName);

    /// <summary>By namespace, call and outcome, as the caller sees it.</summary>
    public static readonly Histogram<double> CallerDuration = Meter.CreateHistogram<double>(
        "divvy.client.call.duration", "s", "Duration of calls to shards, including retries.",
        advice: DurationBuckets.Seconds);

    /// <summary>By namespace, call and outcome.</summary>
    public static readonly Histogram<double> OwnerDuration = Meter.CreateHistogram<double>(
        "divvy.client.host.call.duration", "s", "Duration of call handlers.", advice: DurationBuckets.Seconds);

    public static Activity? StartCaller(string call, string? key) => Source.HasListeners()
        ? Source.StartSafely(call, ActivityKind.Client)?.SetTag("key", key)
        : null;

    public static Activity? StartOwner(string call, string? key, ShardAdmission admission, ActivityContext parent) =>
        Source.HasListeners()
            ? Source.StartSafely(call, ActivityKind.Server, parent: parent)
                ?.SetTag("key", key).SetTag("shard.id", admission.Shard.Value)
            : null;

    public static void Ended(
        Activity? activity, Histogram<double> duration, string space, string call, string outcome, long startedAt)
    {
        if (duration.Enabled && startedAt != 0)
        {
            duration.Measure(
                Stopwatch.GetElapsedTime(startedAt).TotalSeconds, new("namespace", space), new("call", call),
                new("outcome", outcome));
        }
        if (activity is null)
            return;
        if (outcome != "ok")
            activity.SetStatus(ActivityStatusCode.Error, outcome);
        activity.StopSafely();
    }
}
