using System.Diagnostics.Metrics;

namespace Divvy.Client;

/// <summary>The meter <c>Divvy.Client</c>. Names follow OpenTelemetry's conventions; durations are seconds.</summary>
internal static class ClientMetrics
{
    public const string MeterName = "Divvy.Client";

    private static readonly Meter Meter = new(MeterName);

    /// <summary>Attempts to commit a batch of values, by namespace and outcome.</summary>
    public static readonly Histogram<double> CommitDuration = Meter.CreateHistogram(
        "divvy.client.store.commit.duration", "s", "Duration of attempts to commit a batch.",
        advice: DurationBuckets.Seconds);

    /// <summary>Handler calls, by namespace, operation and outcome.</summary>
    public static readonly Histogram<double> HandlerDuration = Meter.CreateHistogram(
        "divvy.client.host.handler.duration", "s", "Duration of shard handler calls.",
        advice: DurationBuckets.Seconds);

    /// <summary>Requests that came for a shard, by namespace and decision.</summary>
    public static readonly Counter<long> Admissions = Meter.CreateCounter<long>(
        "divvy.client.host.requests", "{request}", "Requests, by outcome.");

    public static readonly Counter<long> SessionsLost = Meter.CreateCounter<long>(
        "divvy.client.host.sessions.lost", "{session}", "Sessions that ended without having been closed.");

    /// <summary>Hand-overs sent, by namespace and outcome.</summary>
    public static readonly Counter<long> HandOvers = Meter.CreateCounter<long>(
        "divvy.client.host.handovers", "{handover}", "States sent to the next owner, by outcome.");

    public static readonly Counter<long> RoutingUpdates = Meter.CreateCounter<long>(
        "divvy.client.routing.updates", "{update}", "Messages of the routing stream.");

    /// <summary>Attempts repeated by the HttpClient handler, by namespace and reason.</summary>
    public static readonly Counter<long> Retries = Meter.CreateCounter<long>(
        "divvy.client.routing.retries", "{retry}", "Request retries, by reason.");

    private static readonly Counter<long> Refusals = Meter.CreateCounter<long>(
        "divvy.client.overload.refusals", "{request}", "Requests and calls rejected before execution, by reason.");

    public static void Refused(string space, string reason) =>
        Refusals.Measure(1, new("namespace", space), new("reason", reason));
}
