using Microsoft.Extensions.Logging;

namespace Divvy.Store.Node;

/// <summary>What a member says to its operator.</summary>
internal static partial class StoreLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "The end of the log was torn by a crash and cut: {Repair}")]
    public static partial void LogRepaired(this ILogger logger, string repair);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Failed to write a snapshot; the log keeps growing until one succeeds: {Reason}")]
    public static partial void LogSnapshotFailed(this ILogger logger, string reason);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "This member cannot write, and gives up leadership and sessions if the others can: {Problem}")]
    public static partial void LogDiskStalled(this ILogger logger, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The disk responds again")]
    public static partial void LogDiskResponds(this ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Critical,
        Message = "This member was removed from its cluster, as member {Says} reports, and stops. To let it join"
            + " again, add it as a new member and start it with an empty data directory")]
    public static partial void LogRemoved(this ILogger logger, string says);

    [LoggerMessage(
        LogLevel.Error,
        "The thread pool has not started a work item for {Seconds} s, so this member no longer leads. Look for"
        + " blocking calls in the application.")]
    public static partial void LogPoolStalled(this ILogger logger, double seconds);

    [LoggerMessage(
        LogLevel.Warning,
        "This machine has far more runnable threads than processors, so the store's leader may pause for seconds."
        + " Sessions last {Seconds} s meanwhile, and a failed instance is replaced that much later.")]
    public static partial void LogOversubscribed(this ILogger logger, double seconds);

    [LoggerMessage(LogLevel.Information, "This member no longer extends sessions.")]
    public static partial void LogNoLongerOversubscribed(this ILogger logger);
}
