using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Faulty;

/// <summary>Throws for everything that Divvy logs, measures or traces.</summary>
public sealed class BrokenTelemetry : ILoggerProvider, ILogger
{
    public static void Install(string kind, ILoggingBuilder logging)
    {
        if (kind is "logger")
            logging.AddProvider(new BrokenTelemetry());
        if (kind is "meter")
            ListenToMeters();
        if (kind is "span start" or "span stop")
        {
            ActivitySource.AddActivityListener(new()
            {
                ShouldListenTo = source => IsOfDivvy(source.Name),
                Sample = (ref _) => ActivitySamplingResult.AllData,
                ActivityStarted = kind is "span start" ? _ => throw new FormatException() : null,
                ActivityStopped = _ => throw new FormatException(),
            });
        }
    }

    public ILogger CreateLogger(string categoryName) => IsOfDivvy(categoryName) ? this : NullLogger.Instance;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => throw new FormatException();

    public bool IsEnabled(LogLevel logLevel) => throw new FormatException();

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        throw new FormatException();

    public void Dispose()
    {
    }

    private static bool IsOfDivvy(string name) => name.StartsWith("Divvy", StringComparison.Ordinal);

    private static void ListenToMeters()
    {
        var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (IsOfDivvy(instrument.Meter.Name))
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, _, _, _) => throw new FormatException());
        listener.SetMeasurementEventCallback<double>((_, _, _, _) => throw new FormatException());
        listener.Start();
    }
}
