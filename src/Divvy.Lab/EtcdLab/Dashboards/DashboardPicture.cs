using Divvy.Lab.Pictures;

namespace Divvy.Lab.EtcdLab.Dashboards;

/// <summary>Draws panels three abreast as one SVG, with the steps of their scenario. Pure.</summary>
/// <param name="seconds">How long the scenario ran.</param>
/// <param name="steps">When each of its steps began.</param>
internal sealed class DashboardPicture(double seconds, IReadOnlyList<double> steps)
{
    private const int Columns = 3;
    private const int CellWidth = 420;
    private const int Left = 64;
    private const int Top = 34;
    private const int Width = 340;
    private const int Height = 110;
    private const int LegendRow = 14;
    private const int LongestName = 30;

    public string Draw(string title, IReadOnlyList<PanelChart> panels)
    {
        var rows = panels.Chunk(Columns).ToList();
        var top = 40;
        var svg = new Svg(Columns * CellWidth, top + rows.Sum(HeightOf), title);
        foreach (var row in rows)
        {
            foreach (var (column, panel) in row.Index())
            {
                svg.Line($"<g transform=\"translate({column * CellWidth},{top})\" font-size=\"11\">");
                Draw(svg, panel);
                svg.Line($"</g>");
            }
            top += HeightOf(row);
        }
        return svg.End();
    }

    /// <summary>A number on an axis: <c>250 ms</c>, <c>1.5 MB/s</c>, <c>20 k</c>.</summary>
    internal static string Scaled(double value, string unit)
    {
        if (unit == "ms")
            return Scaled(value / 1000, "s");
        var (factor, prefix) = value switch
        {
            >= 1e9 => (1e9, "G"),
            >= 1e6 => (1e6, "M"),
            >= 1e3 => (1e3, "k"),
            > 0 and < 1 when unit == "s" => (1e-3, "m"),
            _ => (1, ""),
        };
        var symbol = unit switch { "s" => "s", "decbytes" => "B", "Bps" => "B/s", _ => "" };
        return FormattableString.Invariant($"{value / factor:0.###} {prefix}{symbol}").TrimEnd();
    }

    private static int HeightOf(PanelChart[] row) =>
        Top + Height + 36 + (LegendRow * row.Max(panel => (panel.Lines.Count + 1) / 2));

    private void Draw(Svg svg, PanelChart panel)
    {
        var title = panel.LacksData ? $"{panel.Title}: NO DATA" : panel.Title;
        svg.Line($"<text x=\"16\" y=\"14\" font-size=\"12\" font-weight=\"600\">{Svg.Escape(title)}</text>");
        var ticks = Svg.Ticks(panel.Highest);
        foreach (var tick in ticks)
        {
            var (y, label) = (Y(tick, ticks[^1]), Scaled(tick, panel.Unit));
            svg.Line($"<path d=\"M{Left},{y:0.#}h{Width}\" stroke=\"{Svg.Faint}\"/>");
            svg.Line($"<text x=\"{Left - 5}\" y=\"{y + 4:0.#}\" text-anchor=\"end\">{label}</text>");
        }
        foreach (var tick in Svg.Ticks(seconds).Where(tick => tick <= seconds))
            svg.Line($"<text x=\"{X(tick):0.#}\" y=\"{Top + Height + 15}\" text-anchor=\"middle\">{tick:0.#} s</text>");
        foreach (var (number, step) in steps.Index())
        {
            svg.Line($"<path d=\"M{X(step):0.#},{Top}v{Height}\" stroke=\"#999999\" stroke-dasharray=\"2 3\"/>");
            svg.Line($"<text x=\"{X(step):0.#}\" y=\"{Top - 4}\">{number + 1}</text>");
        }
        foreach (var (number, line) in panel.Lines.Index())
        {
            var (x, y) = (16 + (number % 2 * 200), Top + Height + 30 + (number / 2 * LegendRow));
            var name = line.Name.Length > LongestName ? $"{line.Name[..(LongestName - 1)]}…" : line.Name;
            svg.Line($"<path d=\"{Course(line, ticks[^1])}\" stroke=\"{Svg.Color(number)}\"");
            svg.Line($"  fill=\"none\" stroke-width=\"2\" stroke-linecap=\"round\" stroke-linejoin=\"round\"/>");
            svg.Line($"<rect x=\"{x}\" y=\"{y - 5}\" width=\"10\" height=\"3\" fill=\"{Svg.Color(number)}\"/>");
            svg.Line($"<text x=\"{x + 14}\" y=\"{y}\">{Svg.Escape(name)}</text>");
        }
    }

    /// <summary>Seconds without a value are gaps, and a value between two gaps is a dash.</summary>
    private string Course(ChartLine line, double highest) => string.Concat(line.Points.Select((point, at) =>
    {
        var place = FormattableString.Invariant($"{X(point.Seconds):0.#},{Y(point.Value, highest):0.#}");
        return at > 0 && point.Seconds - line.Points[at - 1].Seconds < 1.5 ? $"L{place}" : $"M{place}h2";
    }));

    private double X(double at) => Left + (Math.Min(1, at / seconds) * Width);

    private static double Y(double value, double highest) => Top + Height - (Math.Max(0, value) / highest * Height);
}
