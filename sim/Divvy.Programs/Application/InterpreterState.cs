using Divvy.Programs.Recording;

namespace Divvy.Programs.Application;

/// <summary>The state of an <see cref="Interpreter"/>.</summary>
public sealed record InterpreterState
{
    /// <summary>The run that has written it.</summary>
    public long Head { get; set; }

    public int Value { get; init; }

    /// <summary>The identifiers of effects, by the names that a program cancels them with.</summary>
    public Dictionary<string, Guid> Effects { get; init; } = [];

    /// <summary>The recurring timers that a program can set again, by name.</summary>
    public Dictionary<string, RecurringTimer> Timers { get; init; } = [];

    /// <summary>The instruction that has set a recurring timer, as text, and the timer's argument.</summary>
    public sealed record RecurringTimer(string Code, Job Job);
}
