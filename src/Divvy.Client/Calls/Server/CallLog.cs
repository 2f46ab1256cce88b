using Divvy.Core.Identity;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Calls.Server;

internal static partial class CallLog
{
    [LoggerMessage(
        Level = LogLevel.Error, Message = "The handler of call {Call} failed in shard {Shard} for key '{Key}'")]
    public static partial void HandlerFailed(
        this ILogger logger, Exception failure, string call, ShardId shard, string? key);

    [LoggerMessage(Level = LogLevel.Warning, Message = "A caller's connection was closed: {Reason}")]
    public static partial void LineRefused(this ILogger logger, string reason);
}
