using System.Collections.Concurrent;
using Divvy.TestKit;
using Microsoft.Extensions.Logging;

namespace Divvy.Coordination.Tests.Fixtures;

/// <summary>Keeps what a server logs, for tests to wait for. Thread-safe.</summary>
internal sealed class LogCollector : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<string> lines = [];

    public IReadOnlyList<string> Lines => [.. lines];

    public async Task<string> WaitForAsync(string part)
    {
        await Eventually.Until(
            () => lines.Any(HasPart), () => $"a log line with '{part}'; the last are:\n{string.Join('\n', Lines.TakeLast(20))}");
        return lines.First(HasPart);

        bool HasPart(string line) => line.Contains(part, StringComparison.Ordinal);
    }

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) => lines.Enqueue($"{logLevel}: {formatter(state, exception)} {exception}");

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("a test's log has one sink");

    public void Dispose()
    {
        // Nothing to release.
    }
}
