using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Divvy.Gateway;

/// <summary>Applies a gateway's limits for headers and URLs to Kestrel, which enforces them before it knows a request's
/// endpoint.</summary>
internal static class HeaderLimits
{
    /// <summary>A limit that the application has set in Kestrel stays, unless the gateway's option is set too.
    /// </summary>
    public static void Apply(ShardGatewayOptions options, KestrelServerLimits limits)
    {
        var kestrel = new KestrelServerLimits();
        var defaults = new ShardGatewayOptions();
        if (options.MaxHeaderCount != defaults.MaxHeaderCount
            || limits.MaxRequestHeaderCount == kestrel.MaxRequestHeaderCount)
            limits.MaxRequestHeaderCount = options.MaxHeaderCount;

        var isSet = options.MaxHeaderBytes != defaults.MaxHeaderBytes;
        // Kestrel does not start with a limit above its buffer. That error is for a limit that somebody has chosen.
        var bytes = options.MaxHeaderBytes;
        if (!isSet && limits.MaxRequestBufferSize < bytes)
            return;
        if (isSet || limits.MaxRequestLineSize == kestrel.MaxRequestLineSize)
            limits.MaxRequestLineSize = bytes;
        if (isSet || limits.MaxRequestHeadersTotalSize == kestrel.MaxRequestHeadersTotalSize)
            limits.MaxRequestHeadersTotalSize = bytes;
        if (isSet || limits.Http2.MaxRequestHeaderFieldSize == kestrel.Http2.MaxRequestHeaderFieldSize)
            limits.Http2.MaxRequestHeaderFieldSize = bytes;
    }
}
