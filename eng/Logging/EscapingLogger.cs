using Microsoft.Extensions.Logging;

namespace Divvy;

// Escapes the message, the structured values and the exception of each log entry, because all three can quote a user's
// text. An entry that needs no escaping reaches the inner logger unchanged. Writing an entry never throws, whatever
// the application's providers do. Thread-safe.
[Microsoft.CodeAnalysis.Embedded]
internal class EscapingLogger(ILogger inner) : ILogger
{
    private const string Place = "A logging provider";

    public bool IsEnabled(LogLevel logLevel)
    {
        try
        {
            return inner.IsEnabled(logLevel);
        }
        catch (Exception thrown)
        {
            ContainedFailures.Report(Place, thrown);
            // Other providers may want the entry.
            return true;
        }
    }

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
        if (!IsEnabled(logLevel))
            return;
        try
        {
            var message = formatter(state, exception);
            var failure = EscapedException.Of(exception);
            if (LogText.NeedsEscaping(message))
                inner.Log(logLevel, eventId, new EscapedState(message, state), failure, EscapedState.Format);
            else
                inner.Log(logLevel, eventId, state, failure, formatter);
        }
        catch (Exception thrown)
        {
            if (exception is not (null or EscapedException) && exception.TryRead(static one => one.ToString()) is null)
                Log(logLevel, eventId, state, EscapedException.Replace(exception), formatter);
            else
                ContainedFailures.Report(Place, thrown);
        }
    }
}

[Microsoft.CodeAnalysis.Embedded]
internal sealed class EscapingLogger<T>(ILogger<T> inner) : EscapingLogger(inner), ILogger<T>;
