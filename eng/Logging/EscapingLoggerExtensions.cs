using Divvy;

namespace Microsoft.Extensions.Logging;

// Every logger passes through here where Divvy obtains it, which LoggerTests in Divvy.Tidy.Tests enforces. Log messages
// can then quote keys, names and exceptions as they are.
[Microsoft.CodeAnalysis.Embedded]
internal static class EscapingLoggerExtensions
{
    public static ILogger Escaped(this ILogger logger) => logger as EscapingLogger ?? new EscapingLogger(logger);

    public static ILogger<T> Escaped<T>(this ILogger<T> logger) =>
        logger as EscapingLogger<T> ?? new EscapingLogger<T>(logger);
}
