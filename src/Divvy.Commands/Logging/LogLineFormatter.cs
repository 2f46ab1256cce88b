using System.Globalization;
using Divvy.Access.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace Divvy.Commands.Logging;

/// <summary>One line an entry: UTC time to the millisecond, level, message, category. Exceptions follow on their own
/// lines, indented, so that no text of a user can pass for an entry.</summary>
internal sealed class LogLineFormatter(TimeProvider time) : ConsoleFormatter(FormatterName)
{
    public const string FormatterName = "divvy";

    public override void Write<TState>(
        in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        var message = logEntry.Formatter(logEntry.State, logEntry.Exception);
        if (message is null && logEntry.Exception is null)
            return;
        textWriter.Write(time.GetUtcNow().ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture));
        textWriter.Write(' ');
        textWriter.Write(Word(logEntry.LogLevel));
        textWriter.Write(' ');
        textWriter.Write(SafeText.Visible(message ?? ""));
        textWriter.Write("  (");
        textWriter.Write(logEntry.Category);
        textWriter.WriteLine(')');
        foreach (var line in logEntry.Exception?.ToString().Split(Environment.NewLine) ?? [])
            textWriter.WriteLine($"  {SafeText.Visible(line)}");
    }

    private static string Word(LogLevel level) => level switch
    {
        LogLevel.Trace => "trace",
        LogLevel.Debug => "debug",
        LogLevel.Information => "info ",
        LogLevel.Warning => "warn ",
        LogLevel.Error => "error",
        _ => "fatal",
    };
}
