using System.Diagnostics;
using System.Diagnostics.Metrics;
using Divvy.Client;
using Divvy.Entities.Protocol;
using Divvy.Records;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities.Turns;

/// <summary>The spans, metrics and log messages of turns.</summary>
internal static partial class EntityTelemetry
{
    private static readonly ActivitySource source = new(ClientMetrics.MeterName);
    private static readonly Meter meter = new(ClientMetrics.MeterName);

    private static readonly Histogram<double> duration = meter.CreateHistogram<double>(
        "divvy.entity.turn.duration", "s", "Duration of entities' methods.");

    private static readonly Histogram<double> lateness = meter.CreateHistogram<double>(
        "divvy.entity.timer.lateness", "s", "How long after their due time timers start.");

    private static readonly Counter<long> parked = meter.CreateCounter<long>(
        "divvy.entity.parked", description: "Messages, timers and effects that were parked after their last attempt.");

    public static Activity? Start(EntityTurn turn)
    {
        if (!source.HasListeners())
            return null;
        // A parent that is given by its identifier passes on neither baggage nor tags, as that of a remote caller.
        var parent = turn.Source.Trace ?? Activity.Current?.Id;
        return source.StartActivity($"{turn.Type}.{turn.Source.Invocation.Method}", ActivityKind.Internal, parent)
            ?.SetTag("key", turn.Key);
    }

    public static void End(Activity? span, EntityTurn turn, Outcome outcome, long start)
    {
        if (duration.Enabled)
        {
            var tags = TagsOf(turn);
            tags.Add("method", turn.Source.Invocation.Method);
            tags.Add("outcome", outcome.ToString());
            duration.Record(turn.Shard.Time.GetElapsedTime(start).TotalSeconds, tags);
        }

        if (outcome != Outcome.Done)
            span?.SetStatus(ActivityStatusCode.Error, outcome.ToString());
        span?.Dispose();
    }

    public static void Fires(EntityTurn turn, TimeSpan late) => lateness.Record(late.TotalSeconds, TagsOf(turn));

    public static void Parks(EntityContext context, Address entity, string id, Message message)
    {
        parked.Add(1, new("namespace", context.Transport.Namespace), new("type", entity.Type));
        LogParked(context.Log, $"{entity.Text}.{message.Invocation.Method}", id, message.Attempts, message.Error);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Turn} failed. {Cause}")]
    public static partial void LogFailed(ILogger logger, Exception? failure, EntityTurn turn, string cause);

    private static TagList TagsOf(EntityTurn turn) =>
        new(new("namespace", turn.Shard.Shard.Namespace), new("type", turn.Type));

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "{Turn} is parked as {Id} after {Attempts} attempts; see 'divvy entities show'. {Cause}")]
    private static partial void LogParked(ILogger logger, string turn, string id, int attempts, string cause);
}
