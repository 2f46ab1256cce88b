namespace Divvy.Coordination.History.Views;

/// <summary>The requests of one period. Periods without reports are left out.</summary>
/// <param name="Time">When it begins.</param>
/// <param name="Seconds">How many of its seconds were reported.</param>
/// <param name="Requests">Requests that ended at an owner, including the errors.</param>
/// <param name="Errors">Requests that ended with an exception or a server error.</param>
/// <param name="Unanswered">Requests for which a caller got no response from an owner.</param>
/// <param name="P50Ms">The median duration. Null without requests.</param>
/// <param name="P99Ms">The 99th percentile. Null without requests.</param>
internal sealed record TrafficView(
    DateTimeOffset Time, int Seconds, long Requests, long Errors, long Unanswered, double? P50Ms, double? P99Ms);
