namespace Divvy.Programs.Application;

/// <summary>The exception that all methods declare.</summary>
public sealed class DeclinedException(long run) : Exception($"declined, thrown by #{run}")
{
    public long Run { get; } = run;
}
