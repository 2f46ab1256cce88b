using Divvy.Commands.Output;
using Divvy.Lab.Measurement;

namespace Divvy.Lab.Experiments;

/// <summary>Runs the scenarios of an experiment and keeps what they measured.</summary>
/// <param name="finished">Is given each report when it is complete.</param>
internal sealed class ScenarioRunner(Action<ScenarioReport> finished)
{
    private readonly List<ScenarioReport> reports = [];

    /// <summary>The scenarios that keep later ones from running, by the reason that those are given.</summary>
    private readonly Dictionary<string, ScenarioReport> causes = [];

    /// <summary>In the order the scenarios ran.</summary>
    public IReadOnlyList<ScenarioReport> Reports => reports;

    /// <summary>Runs a scenario, or reports why it cannot be run.</summary>
    /// <returns>Why those behind it cannot; null: they can.</returns>
    public async Task<string?> RunAsync<TStage>(
        Scenario<TStage> scenario, string? failed, Func<ScenarioReport, Task> run)
    {
        var report = new ScenarioReport($"{scenario.Name}: {scenario.Title}") { Failure = failed };
        if (failed is not null)
        {
            var cause = causes.GetValueOrDefault(failed);
            report.HasTimedOut = cause?.HasTimedOut == true;
            report.Overload = cause?.Overload;
            Add(report);
            return failed;
        }
        var meter = new ProcessorMeter();
        try
        {
            await run(report);
        }
        catch (CommandException failure)
        {
            report.Failure = failure.Message;
            report.HasTimedOut = failure.InnerException is TimeoutException;
        }
        report.Overload ??= meter.Read().Overload;
        Add(report);
        if (report.Failure is null)
            return null;
        var reason = $"{scenario.Name} left the stage unsettled";
        causes[reason] = report;
        return reason;
    }

    public void Add(ScenarioReport report)
    {
        reports.Add(report);
        finished(report);
    }
}
