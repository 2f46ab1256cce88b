using Microsoft.Extensions.Logging;

namespace Divvy;

// Escapes the message, the structured values and the exception of each log entry, because all three can quote a user's
// text. An entry that needs no escaping reaches the inner logger unchanged. Thread-safe.
[Microsoft.CodeAnalysis.Embedded]
internal class EscapingLogger(ILogger inner) : ILogger
{
    public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull
    {
        var text = state.ToString() ?? "";
        return LogText.NeedsEscaping(text) ? inner.BeginScope(new EscapedState(text, state)) : inner.BeginScope(state);
    }

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (!inner.IsEnabled(logLevel))
            return;
        var message = formatter(state, exception);
        var failure = EscapedException.Of(exception);
        if (LogText.NeedsEscaping(message))
            inner.Log(logLevel, eventId, new EscapedState(message, state), failure, EscapedState.Format);
        else
            inner.Log(logLevel, eventId, state, failure, formatter);
    }
}

[Microsoft.CodeAnalysis.Embedded]
internal sealed class EscapingLogger<T>(ILogger<T> inner) : EscapingLogger(inner), ILogger<T>;
