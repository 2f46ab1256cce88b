using Divvy.WebConsole.Text;

namespace Divvy.WebConsole.Verbs;

/// <summary>What an order would bring about, in sentences.</summary>
internal sealed record Outlook(params IReadOnlyList<string> Lines)
{
    /// <summary>What the operator may not have meant.</summary>
    public string? Warning { get; init; }

    /// <summary>Why it cannot be confirmed yet.</summary>
    public string? Obstacle { get; init; }

    public static Outlook Blocked(string obstacle) => new() { Obstacle = $"{Show.Capital(obstacle)}." };
}
