namespace Divvy.Programs.Application;

/// <summary>The state of an <see cref="Interpreter"/>.</summary>
public sealed record InterpreterState
{
    /// <summary>The run that has written it.</summary>
    public long Head { get; set; }

    public int Value { get; init; }

    /// <summary>The identifiers of effects, by the names that a program cancels them with.</summary>
    public Dictionary<string, Guid> Effects { get; init; } = [];
}
