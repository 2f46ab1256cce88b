using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Connections;

/// <summary>Logs what a proxy does to the connections of a host or router, once for each protocol. Thread-safe.
/// </summary>
internal sealed partial class ProxyLog(ILogger logger, ProxyNotices? shared = null)
{
    private readonly ProxyNotices notices = shared ?? new();

    /// <summary>Creates a log that repeats nothing which the application's other hosts and routers have logged.
    /// </summary>
    public static ProxyLog For<TOwner>(IServiceProvider services) =>
        new(services.GetRequiredService<ILogger<TOwner>>().Escaped(), services.GetRequiredService<ProxyNotices>());

    public void FellBack(string address, string protocol, int status)
    {
        if (notices.IsFirstFallback(protocol))
            LogFallback(logger, address, protocol, status);
    }

    public void Blocked(string address, int status)
    {
        if (notices.IsFirstFailure())
            LogBlocked(logger, address, status);
    }

    [LoggerMessage(
        LogLevel.Information,
        "A proxy in front of {Address} does not pass the upgrade to {Protocol} (status {Status}), so Divvy uses a"
        + " WebSocket. This is logged once.")]
    private static partial void LogFallback(ILogger logger, string address, string protocol, int status);

    [LoggerMessage(
        LogLevel.Warning,
        "Calls to {Address} fail, because it accepts neither an HTTP/1.1 upgrade nor a WebSocket (status {Status}). If"
        + " a proxy is in front of it, allow WebSockets for the path /_divvy/. This is logged once.")]
    private static partial void LogBlocked(ILogger logger, string address, int status);
}
