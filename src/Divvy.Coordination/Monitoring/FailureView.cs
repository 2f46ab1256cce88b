namespace Divvy.Coordination.Monitoring;

/// <summary>An <see cref="ExceptionView"/> without its example.</summary>
/// <param name="Class">The class of the entity or effect.</param>
/// <param name="Method">The method.</param>
/// <param name="Type">The exception's type, or <c>other</c>.</param>
/// <param name="Count">How many this server has heard of.</param>
/// <param name="Last">When the last one was thrown.</param>
internal sealed record FailureView(string Class, string Method, string Type, long Count, DateTimeOffset Last);
