using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Divvy;

// Reads and reports exceptions of the application's code without throwing (E27 in docs/design/containment.md).
// ExceptionTests in Divvy.Tidy.Tests enforces the use of this directory. Thread-safe.
[Microsoft.CodeAnalysis.Embedded]
internal static class ContainedFailures
{
    private static readonly ConcurrentDictionary<(string Place, Type Type), bool> printed = [];

    // Message, StackTrace and ToString are virtual, so they are the application's code too.
    public static string SafeMessage(this Exception failure) =>
        failure.TryRead(static one => one.Message) ?? $"The message of {failure.GetType()} cannot be read.";

    public static string? SafeStackTrace(this Exception failure) => failure.TryRead(static one => one.StackTrace);

    // Null: reading the text has thrown.
    public static string? TryRead(this Exception failure, Func<Exception, string?> read)
    {
        try
        {
            return read(failure);
        }
        catch (Exception)
        {
            return null;
        }
    }

    // Reports an exception that has no caller. Without a logger it goes to standard error, but only the first of its
    // type, because a broken listener throws for every request.
    public static void Report(string place, Exception failure, ILogger? logger = null)
    {
        if (logger is not null)
            logger.LogError(failure, "{Place} has thrown an exception, which is ignored", place);
        else if (printed.TryAdd((place, (failure.InnerException ?? failure).GetType()), true))
            Print($"Divvy: {place} has thrown an exception, which is ignored. {EscapedException.Replace(failure)}");
    }

    private static void Print(string text)
    {
        try
        {
            Console.Error.WriteLine(text);
        }
        catch (Exception)
        {
            // The application can replace this writer, and no other place is left.
        }
    }
}
