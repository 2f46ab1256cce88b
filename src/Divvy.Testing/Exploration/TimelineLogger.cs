using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Divvy.Testing;

/// <summary>Adds to the timeline the exceptions that have passed the application's code, and all errors.</summary>
internal sealed class TimelineLogger(FaultyCluster cluster, TestInstance instance) : ILoggerProvider, ILogger
{
    /// <summary>Every retry would add the same line.</summary>
    private readonly ConcurrentDictionary<string, bool> logged = [];

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (!IsEnabled(logLevel) || instance.IsDown)
            return;
        var place = exception is null ? "" : SourceLines.Of(exception, cluster.Application.Contains);
        if (place is "" && logLevel == LogLevel.Warning)
            return;
        var text = formatter(state, exception);
        if (exception is not null && !text.Contains(exception.Message, StringComparison.Ordinal))
            text += $" {exception.Message}";
        if (logged.TryAdd(text, true))
            cluster.Log.Add($"{logLevel}: {text}{place}");
    }

    public void Dispose()
    {
    }
}
