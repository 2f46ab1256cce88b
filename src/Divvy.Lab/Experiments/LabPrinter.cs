namespace Divvy.Lab.Experiments;

/// <summary>Prints what a scenario measured for people.</summary>
internal static class LabPrinter
{
    public static void Print(TextWriter writer, ScenarioReport scenario)
    {
        writer.WriteLine();
        writer.WriteLine($"{(scenario.Passed ? "PASS" : "FAIL")}  {scenario.Name}");
        foreach (var bar in scenario.Bars)
            writer.WriteLine($"  {bar}");
        foreach (var fact in scenario.Facts)
            writer.WriteLine($"        {fact}");
        foreach (var line in TimelineText.Draw(scenario.Timeline))
            writer.WriteLine($"        {line}");
        if (scenario.Failure is not null)
            writer.WriteLine($"  FAIL  not carried out: {scenario.Failure}");
    }

    /// <summary>The last lines of a run; the folder is that of its <see cref="ReportPages"/>.</summary>
    public static void PrintSum(TextWriter writer, IReadOnlyList<ScenarioReport> scenarios, bool passed, string? folder)
    {
        var bars = scenarios.SelectMany(scenario => scenario.Bars).ToList();
        writer.WriteLine();
        writer.WriteLine(
            $"{(passed ? "PASS" : "FAIL")}: {scenarios.Count(scenario => scenario.Passed)} of"
            + $" {scenarios.Count} scenarios, {bars.Count(bar => bar.Passed)} of {bars.Count} targets");
        if (folder is not null)
            writer.WriteLine($"report: {Path.Combine(folder, "report.html")}");
    }
}
