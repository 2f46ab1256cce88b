namespace Divvy.Testing;

/// <summary>Settings of a <see cref="FaultExplorer"/>.</summary>
public sealed class ExplorationOptions
{
    /// <summary>How many runs with two or three faults follow those with one. Default: 0.</summary>
    public int Combinations { get; set; }

    /// <summary>Chooses the faults of the <see cref="Combinations"/>. Default: 0.</summary>
    public int Seed { get; set; }

    /// <summary>The line that a failure has printed. The scenario then runs without faults, and with only these.
    /// </summary>
    public string? Replay { get; set; }

    /// <summary>Whether an effect without a failure handler also fails for good. It is then parked, and the scenario's
    /// invariant must hold without an operator, which finds a missing compensation. Default: false.</summary>
    public bool FailUnhandledEffects { get; set; }

    /// <summary>The effects that you leave to an operator on purpose, such as a refund, as <c>Class.Method</c> or
    /// <c>Class</c>. <see cref="FailUnhandledEffects"/> does not apply to them.</summary>
    public ICollection<string> ParkableEffects { get; } = [];

    /// <summary>The static fields of the application that a crash may lose, such as caches, as <c>Class.Field</c> or
    /// <c>Class</c>. A change of any other static field fails the test.</summary>
    public ICollection<string> IgnoredStatics { get; } = [];
}
