namespace Divvy.Testing;

/// <summary>Runs a scenario again and again in a new test cluster, with a fault at each of its steps.</summary>
public static class FaultExplorer
{
    /// <summary>Runs a scenario without faults. Then runs it with a crash before and after each commit and each effect,
    /// a move at each of them, a timeout of each effect, and a lost response and repeats of each keyed request and
    /// webhook. Callbacks and the points inside effects that the scenario has named get faults too.</summary>
    /// <param name="scenario">Creates its fakes, starts the application, uses it, awaits
    /// <see cref="ScenarioRun.SettleAsync"/>, and throws unless its invariant holds.</param>
    /// <param name="options">Combines several faults, or replays a failure.</param>
    /// <exception cref="ExplorationException">A run has failed.</exception>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public static async Task<ExplorationResult> RunAsync(
        Func<ScenarioRun, Task> scenario, ExplorationOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(scenario);
        options ??= new();
        ArgumentOutOfRangeException.ThrowIfNegative(options.Combinations);
        var search = new FaultSearch(scenario, options);
        await using (search.ConfigureAwait(false))
            return await search.RunAsync().ConfigureAwait(false);
    }
}
