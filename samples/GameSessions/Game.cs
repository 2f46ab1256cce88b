namespace GameSessions;

/// <summary>Two players take turns, and whoever lets the clock run out loses.</summary>
internal sealed record Game(int TurnSeconds, int Turn, DateTimeOffset Deadline, string? Winner = null)
{
    /// <summary>How long a game is stored after its last change.</summary>
    public static readonly TimeSpan Kept = TimeSpan.FromDays(1);

    public static Game Begin(int turnSeconds, DateTimeOffset now) => new(turnSeconds, 1, now.AddSeconds(turnSeconds));

    /// <summary>A move names its turn, so it is idempotent.</summary>
    public Game Move(int turn, DateTimeOffset now) => Winner is null && turn == Turn && now < Deadline
        ? this with { Turn = Turn + 1, Deadline = now.AddSeconds(TurnSeconds) }
        : this;

    public Game TimeOut(DateTimeOffset now) =>
        Winner is null && now >= Deadline ? this with { Winner = Turn % 2 == 1 ? "second" : "first" } : this;
}
