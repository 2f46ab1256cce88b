using Microsoft.Extensions.Logging;

namespace Divvy.Gateway;

/// <summary>Warns of options that have no effect because of another.</summary>
internal static partial class IneffectiveOptions
{
    public static void Warn(ShardGatewayOptions options, ILogger logger)
    {
        var defaults = new ShardGatewayOptions();
        var limitsAnswers = options.MaxAnswerBytes != defaults.MaxAnswerBytes;
        if (options.Cache == CacheMode.Off)
        {
            if (options.CacheTtl != defaults.CacheTtl)
                LogCacheIsOff(logger, "CacheTtl (--cache-ttl)");
            if (options.CacheEntries != defaults.CacheEntries)
                LogCacheIsOff(logger, "CacheEntries (--cache-entries)");
            if (options.CacheBytes != defaults.CacheBytes)
                LogCacheIsOff(logger, "CacheBytes (--cache-bytes)");
            if (limitsAnswers)
                LogCacheIsOff(logger, nameof(options.MaxAnswerBytes));
        }
        else if (limitsAnswers && options.MaxAnswerBytes > options.CacheBytes)
        {
            LogCacheIsSmaller(logger, options.MaxAnswerBytes, options.CacheBytes);
        }
    }

    [LoggerMessage(LogLevel.Warning,
        "{Option} has no effect while Cache (--cache) is off. Remove it, or set Cache to auto or on")]
    private static partial void LogCacheIsOff(ILogger logger, string option);

    [LoggerMessage(LogLevel.Warning,
        "MaxAnswerBytes is {MaxAnswerBytes}, but a response above CacheBytes ({CacheBytes}) is never cached."
            + " Raise CacheBytes")]
    private static partial void LogCacheIsSmaller(ILogger logger, int maxAnswerBytes, long cacheBytes);
}
