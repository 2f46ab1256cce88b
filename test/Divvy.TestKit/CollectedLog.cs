using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.TestKit;

/// <summary>Collects log entries, as a logger, a provider or a factory. Thread-safe.</summary>
/// <param name="minimum">The lowest level that is kept.</param>
/// <param name="categoryPrefix">Only categories that begin with it are kept.</param>
public sealed class CollectedLog(LogLevel minimum = LogLevel.Trace, string categoryPrefix = "") : ILoggerFactory, ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<(LogLevel Level, string Message, string? Exception)> entries = new();

    /// <summary>The messages alone.</summary>
    public IReadOnlyList<string> Lines => [.. entries.Select(entry => entry.Message)];

    /// <summary>Each as <c>Level: message</c>.</summary>
    public IReadOnlyList<string> Entries => [.. entries.Select(entry => $"{entry.Level}: {entry.Message}")];

    public IReadOnlyList<string> Problems =>
        [.. Entries.Where(entry => entry.Split(':')[0] is "Warning" or "Error" or "Critical")];

    /// <summary>Each message with its exception.</summary>
    public IReadOnlyList<string> Details => [.. entries.Select(entry => $"{entry.Message} {entry.Exception}".TrimEnd())];

    public string Text => string.Join('\n', Details);

    /// <summary>Waits for a message that contains this text; one that was logged before counts.</summary>
    public async Task<string> WaitForAsync(string part)
    {
        await Eventually.Until(
            () => Lines.Any(HasPart), () => $"a log line with '{part}'; the last are:\n{string.Join('\n', Details.TakeLast(20))}");
        return Lines.First(HasPart);

        bool HasPart(string line) => line.Contains(part, StringComparison.Ordinal);
    }

    public ILogger CreateLogger(string categoryName) =>
        categoryName.StartsWith(categoryPrefix, StringComparison.Ordinal) ? this : NullLogger.Instance;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("a test's log has one sink");

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= minimum;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
            entries.Enqueue((logLevel, formatter(state, exception), exception?.ToString()));
    }

    public void Dispose()
    {
    }
}
