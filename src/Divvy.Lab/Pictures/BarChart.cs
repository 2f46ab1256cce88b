namespace Divvy.Lab.Pictures;

/// <summary>Draws values side by side as an SVG: one bar each, with its number. Pure.</summary>
internal static class BarChart
{
    private const int Left = 270;
    private const int Top = 44;
    private const int Width = 560;
    private const int Row = 26;

    /// <param name="title">What it shows.</param>
    /// <param name="unit">After each number.</param>
    /// <param name="bars">From the top; those of one group have one colour.</param>
    public static string Draw(string title, string unit, IReadOnlyList<(string Name, double Value, int Group)> bars)
    {
        var svg = new Svg(Left + Width + 130, Top + (bars.Count * Row) + 16, title);
        var highest = Math.Max(1e-9, bars.Select(bar => bar.Value).DefaultIfEmpty().Max());
        for (var number = 0; number < bars.Count; number++)
        {
            var (name, value, group) = bars[number];
            var (y, width) = (Top + (number * Row), value / highest * Width);
            svg.Line($"<text x=\"{Left - 10}\" y=\"{y + 15}\" text-anchor=\"end\">{Svg.Escape(name)}</text>");
            svg.Line($"<rect x=\"{Left}\" y=\"{y + 2}\" width=\"{Math.Max(1, width):0.#}\" height=\"{Row - 8}\"");
            svg.Line($"  fill=\"{Svg.Color(group)}\"/>");
            svg.Line($"<text x=\"{Left + width + 8:0.#}\" y=\"{y + 15}\">{value:0.#} {Svg.Escape(unit)}</text>");
        }
        return svg.End();
    }
}
