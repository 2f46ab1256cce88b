using System.Text;

namespace Divvy;

// Takes the place of an exception in a log entry if its message, or that of an inner exception, needs escaping. It
// prints the original's type, stack trace and inner exceptions.
[Microsoft.CodeAnalysis.Embedded]
internal sealed class EscapedException : Exception
{
    private readonly Exception original;

    private EscapedException(Exception original)
        : base(LogText.Escape(original.Message), Of(original.InnerException)) => this.original = original;

    public override string? StackTrace => original.StackTrace;

    // Returns the exception itself if it needs no escaping.
    public static Exception? Of(Exception? exception) =>
        exception is not null && NeedsEscaping(exception) ? new EscapedException(exception) : exception;

    public override string ToString()
    {
        var text = new StringBuilder($"{original.GetType()}: {Message}");
        foreach (var cause in CausesOf(original))
        {
            text.AppendLine().Append(" ---> ").Append(Of(cause));
            text.AppendLine().Append("   --- End of inner exception stack trace ---");
        }
        if (StackTrace is { } trace)
            text.AppendLine().Append(trace);
        return text.ToString();
    }

    private static bool NeedsEscaping(Exception exception) =>
        LogText.NeedsEscaping(exception.Message) || CausesOf(exception).Any(NeedsEscaping);

    private static IEnumerable<Exception> CausesOf(Exception exception) => exception switch
    {
        AggregateException several => several.InnerExceptions,
        { InnerException: { } cause } => [cause],
        _ => [],
    };
}
