namespace Divvy.Coordination.Monitoring;

/// <summary>What a projection's target lacks.</summary>
/// <param name="Name">The projection.</param>
/// <param name="Class">The class of its entities.</param>
/// <param name="Backlog">The entities whose last change it lacks. Each instance counts up to 50,000.</param>
/// <param name="Oldest">When their owner noticed the oldest such change. Null: there is none.</param>
/// <param name="Rejection">Why this cluster must not write to the target. Null: it may.</param>
/// <param name="Failure">The type of the exception that holds up the backlog. Null: there is none.</param>
internal sealed record ProjectionView(
    string Name, string Class, long Backlog, DateTimeOffset? Oldest, string? Rejection = null, string? Failure = null);
