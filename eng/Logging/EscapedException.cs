using System.Text;

namespace Divvy;

// Takes the place of an exception in a log entry if its message, or that of an inner exception, needs escaping or
// cannot be read. It prints the original's type, stack trace and inner exceptions.
[Microsoft.CodeAnalysis.Embedded]
internal sealed class EscapedException : Exception
{
    private readonly Exception original;

    private EscapedException(Exception original)
        : base(LogText.Escape(original.SafeMessage()), Of(original.InnerException)) => this.original = original;

    public override string? StackTrace => original.SafeStackTrace();

    // Returns the exception itself if it needs no escaping.
    public static Exception? Of(Exception? exception) =>
        exception is not null && NeedsEscaping(exception) ? new EscapedException(exception) : exception;

    // No member of the result throws.
    public static Exception Replace(Exception exception) => new EscapedException(exception);

    public override string ToString()
    {
        var text = new StringBuilder($"{original.GetType()}: {Message}");
        foreach (var cause in CausesOf(original))
        {
            text.AppendLine().Append(" ---> ").Append(Replace(cause));
            text.AppendLine().Append("   --- End of inner exception stack trace ---");
        }
        if (StackTrace is { } trace)
            text.AppendLine().Append(trace);
        return text.ToString();
    }

    private static bool NeedsEscaping(Exception exception) =>
        exception.TryRead(static one => one.Message) is not { } message
        || LogText.NeedsEscaping(message)
        || CausesOf(exception).Any(NeedsEscaping);

    private static IEnumerable<Exception> CausesOf(Exception exception) => exception switch
    {
        AggregateException several => several.InnerExceptions,
        { InnerException: { } cause } => [cause],
        _ => [],
    };
}
