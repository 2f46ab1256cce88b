namespace Divvy.Coordination.History.Series;

/// <summary>A series in equal, consecutive periods.</summary>
/// <param name="From">The Unix second at which the first begins.</param>
/// <param name="Step">Their length in seconds.</param>
/// <param name="Columns">The sum of each.</param>
internal sealed record TrafficColumns(long From, int Step, TrafficSummary[] Columns);
