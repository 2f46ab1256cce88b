namespace Divvy.Testing;

/// <summary>What a <see cref="FaultExplorer"/> has tried without finding a failure.</summary>
public sealed class ExplorationResult
{
    internal ExplorationResult(IReadOnlyList<string> runs, int missedFaults)
    {
        Runs = runs;
        MissedFaults = missedFaults;
    }

    /// <summary>The planned faults of each run that had some, as lines for <see cref="ExplorationOptions.Replay"/>.
    /// </summary>
    public IReadOnlyList<string> Runs { get; }

    /// <summary>How many of those faults were not injected, because their run did not reach their step.</summary>
    public int MissedFaults { get; }

    public override string ToString() => $"{Runs.Count} runs with faults passed; {MissedFaults} faults were missed.";
}
