using Divvy.Lab.Pictures;

namespace Divvy.Lab.EtcdLab.Dashboards;

/// <summary>A panel with its data.</summary>
/// <param name="Title">What it shows.</param>
/// <param name="Unit">As Grafana names it.</param>
/// <param name="Lines">Each has a point at least, and one a second at most.</param>
/// <param name="LacksData">One of its queries had no number in its answer.</param>
internal sealed record PanelChart(string Title, string Unit, IReadOnlyList<ChartLine> Lines, bool LacksData = false)
{
    public double Highest => Lines.SelectMany(line => line.Points).DefaultIfEmpty().Max(point => point.Value);
}
