using Microsoft.Extensions.Logging;

namespace Divvy.WebConsole.Hosting;

/// <summary>The server's log, which stays the server's.</summary>
internal sealed class LentLoggers(ILoggerFactory loggers) : ILoggerProvider
{
    public ILogger CreateLogger(string categoryName) => loggers.CreateLogger(categoryName);

    public void Dispose()
    {
    }
}
