namespace Divvy.Testing;

/// <summary>Decides which effects without a failure handler fail for good.</summary>
/// <remarks>Such an effect is parked. The code does not show whether its author has forgotten a compensation or relies
/// on an operator, and the invariant of a correct scenario may well need the effect. So the test must ask for it.
/// </remarks>
internal static class ParkingPolicy
{
    /// <summary>Takes from a step the faults that would park an effect which the options spare.</summary>
    public static Step Limit(Step step, ExplorationOptions options)
    {
        if (!step.IsUnhandled || (options.FailUnhandledEffects && !IsParkable(step, options)))
            return step;
        return step with { Faults = [.. step.Faults.Except([FaultKind.FinalTimeout, FaultKind.Outage])] };
    }

    private static bool IsParkable(Step step, ExplorationOptions options) => options.ParkableEffects.Any(
        name => step.Name == name || step.Name.StartsWith($"{name}.", StringComparison.Ordinal));
}
