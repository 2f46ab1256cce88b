namespace Divvy.Coordination.Monitoring;

/// <summary>The failures of a method with the same type of exception, and a recent example.</summary>
/// <param name="Class">The class of the entity or effect.</param>
/// <param name="Method">The method.</param>
/// <param name="Type">The exception's type, or <c>other</c> for a failure such as a timeout.</param>
/// <param name="Count">How many this server has heard of.</param>
/// <param name="Last">When the last one was thrown.</param>
/// <param name="Instance">Where the example was thrown.</param>
/// <param name="Key">The key of the example's entity.</param>
/// <param name="Message">Its message, cut to 500 characters.</param>
/// <param name="StackTrace">Its stack trace, cut to 4,000 characters.</param>
/// <param name="TraceId">Its trace. Empty: it was not traced.</param>
internal sealed record ExceptionView(
    string Class,
    string Method,
    string Type,
    long Count,
    DateTimeOffset Last,
    string Instance,
    string Key,
    string Message,
    string StackTrace,
    string TraceId);
