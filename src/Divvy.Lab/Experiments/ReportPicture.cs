namespace Divvy.Lab.Experiments;

/// <summary>A picture of a report, by the name of its file, and the scenario it is about, if it is about one.</summary>
internal sealed record ReportPicture(string Name, string Title, string Svg, ScenarioReport? Scenario = null);
