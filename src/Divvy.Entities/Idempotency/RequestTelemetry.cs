using System.Diagnostics.Metrics;
using Divvy.Client;
using Divvy.Entities.Protocol;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities;

/// <summary>The metric and log messages of HTTP requests with an idempotency key.</summary>
internal static partial class RequestTelemetry
{
    private static readonly Meter meter = new(ClientMetrics.MeterName);

    private static readonly Counter<long> requests = meter.CreateCounter<long>(
        "divvy.entity.keyed_requests", description: "HTTP requests with an idempotency key, by outcome.");

    public static void Count(string space, string outcome) =>
        requests.Measure(1, new("namespace", space), new("outcome", outcome));

    [LoggerMessage(Level = LogLevel.Warning, Message = "Requests with a new idempotency key are rejected. {Cause}")]
    public static partial void LogNoRoom(ILogger logger, string cause);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A request to {Endpoint} was rejected, because it differs from an earlier one with its"
            + " idempotency key only in {Difference}. Declare the caller with WithIdempotencyKey(context => ...).")]
    public static partial void LogUnclear(ILogger logger, string? endpoint, string difference);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A request to {Endpoint} was rejected, because the function in WithIdempotencyKey has returned the"
            + " same caller for two signed-in users. Include the user in it, and check that its claim exists.")]
    public static partial void LogOtherUser(ILogger logger, string? endpoint);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A request to {Endpoint} has waited in vain, and each repeat will get its status 202, because it"
            + " has called an entity after the wait, or has written to the ShardStore. Make the wait its last step.")]
    public static partial void LogFinalWait(ILogger logger, string? endpoint);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A middleware has consumed the body of a request to {Endpoint}, so another request with the same key"
            + " would count as its repeat. Call Request.EnableBuffering() before reading it.")]
    public static partial void LogBodyWasRead(ILogger logger, string? endpoint);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The outcome of a request to {Endpoint} is unknown. {Cause}")]
    public static partial void LogUnknown(ILogger logger, string? endpoint, string cause);

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "A request to {Endpoint} failed. {Cause} " + EntityReply.ReplayNote)]
    public static partial void LogReplayedFailure(ILogger logger, string? endpoint, string cause);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The record of a request to {Endpoint} was not updated, so a repeat will resume it. {Cause}")]
    public static partial void LogNotStored(ILogger logger, string? endpoint, string cause);
}
