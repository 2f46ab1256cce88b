namespace Divvy.Lab.Experiments;

/// <summary>Prints what a scenario measured for people.</summary>
internal static class LabPrinter
{
    public static void Print(TextWriter writer, ScenarioReport scenario)
    {
        writer.WriteLine();
        writer.WriteLine($"{scenario.Verdict.ToHeading()}  {scenario.Name}");
        foreach (var bar in scenario.Bars)
            writer.WriteLine($"  {bar.ToString(scenario.VerdictOf(bar))}");
        if (scenario.OverloadNote is { } note)
            writer.WriteLine($"        {note}");
        foreach (var fact in scenario.Facts)
            writer.WriteLine($"        {fact}");
        foreach (var line in TimelineText.Draw(scenario.Timeline))
            writer.WriteLine($"        {line}");
        if (scenario.Failure is not null)
            writer.WriteLine($"  {scenario.FailureVerdict.ToWord()}  not carried out: {scenario.Failure}");
    }

    /// <summary>The last lines of a run; the folder is that of its <see cref="ReportPages"/>.</summary>
    public static void PrintSum(
        TextWriter writer, IReadOnlyList<ScenarioReport> scenarios, string? folder, string details = "")
    {
        var bars = scenarios.SelectMany(scenario => scenario.Bars.Select(scenario.VerdictOf)).ToList();
        PrintVerdict(writer, scenarios, $", {bars.Count(bar => bar == Verdict.Pass)} of {bars.Count} targets{details}");
        if (folder is not null)
            writer.WriteLine($"report: {Path.Combine(folder, "report.html")}");
    }

    /// <summary>Prints the verdict of a whole run, followed by the details.</summary>
    public static void PrintVerdict(TextWriter writer, IReadOnlyList<ScenarioReport> scenarios, string details)
    {
        var verdict = Verdicts.Of(scenarios);
        var passed = scenarios.Count(scenario => scenario.Passed);
        writer.WriteLine();
        writer.WriteLine($"{verdict.ToHeading()}: {passed} of {scenarios.Count} scenarios{details}");
        if (verdict != Verdict.Overloaded)
            return;
        var cause = scenarios.First(scenario => scenario.Verdict == Verdict.Overloaded).Overload;
        writer.WriteLine($"No check of safety failed, but times could not be judged: {cause}.");
        writer.WriteLine("Stop other programs or lower the load, and run the lab again.");
    }
}
