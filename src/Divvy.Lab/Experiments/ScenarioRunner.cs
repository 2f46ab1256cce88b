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

    /// <summary>Sets up a stage. A timeout is judged like that of a scenario.</summary>
    /// <returns>Why its scenarios cannot run; null: they can.</returns>
    public async Task<string?> SetUpAsync(Func<Task> setUp)
    {
        var report = new ScenarioReport("setup");
        await MeasureAsync(report, _ => setUp());
        if (report.Failure is null)
            return null;
        var reason = $"the stage could not be set up: {report.Failure}";
        causes[reason] = report;
        return reason;
    }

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
        await MeasureAsync(report, run);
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

    private static async Task MeasureAsync(ScenarioReport report, Func<ScenarioReport, Task> run)
    {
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
    }
}
