namespace Divvy.Coordination.History.Views;

/// <summary>Something that happened, for charts and tables.</summary>
/// <param name="Time">When it happened, by the server's clock.</param>
/// <param name="Kind"><c>start</c>, <c>restart</c>, <c>version</c>, <c>stopped</c>, <c>lost</c>, <c>back</c>,
/// <c>removed</c>, <c>moves</c> or <c>election</c>.</param>
/// <param name="Text">A sentence without its period.</param>
/// <param name="Instance">The instance that it is about, if any.</param>
internal sealed record MarkView(DateTimeOffset Time, string Kind, string Text, string? Instance = null);
