namespace Divvy.Programs.Application;

/// <summary>A scoped service, which notices when a second turn uses it.</summary>
public sealed class TurnScope
{
    private int turns;

    internal string? Enter() => Interlocked.Increment(ref turns) > 1 ? "has the scoped service of another turn" : null;
}
