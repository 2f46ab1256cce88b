using Microsoft.Extensions.Logging;

namespace Divvy.Gateway.Heat;

internal static partial class HeatLog
{
    [LoggerMessage(LogLevel.Information, "Key '{Key}' of {Namespace} is hot: {Reason}")]
    public static partial void KeyIsHot(this ILogger logger, string key, string @namespace, string reason);

    [LoggerMessage(LogLevel.Information,
        "Key '{Key}' of {Namespace} is no longer hot, after {Duration}: {Loads} of {Reads} reads reached its owner")]
    public static partial void KeyHasCooled(
        this ILogger logger, string key, string @namespace, TimeSpan duration, long loads, long reads);
}
