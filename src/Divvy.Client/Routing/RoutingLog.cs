using Microsoft.Extensions.Logging;

namespace Divvy.Client.Routing;

/// <summary>What a router writes into the log.</summary>
internal static partial class RoutingLog
{
    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Routing table of {Namespace}: {Shards} shards at revision {Revision} from {Server}")]
    public static partial void TableReceived(
        this ILogger logger, string @namespace, int shards, long revision, string server);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "No routing stream of {Namespace} from {Server}, continuing with revision {Revision}: {Failure}")]
    public static partial void StreamLost(
        this ILogger logger, string @namespace, string server, long revision, string failure);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Closing the routing stream of {Namespace} from {Server} after an unexpected error")]
    public static partial void StreamFailed(
        this ILogger logger, Exception failure, string @namespace, string server);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This router cannot report unreachable instances of {Namespace} without the role host: {Failure}")]
    public static partial void ProbesDenied(this ILogger logger, string @namespace, string failure);
}
