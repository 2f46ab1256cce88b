namespace Divvy.Lab.Pictures;

/// <summary>A line of a chart.</summary>
internal sealed record ChartLine(string Name, IReadOnlyList<(double Seconds, double Value)> Points);

/// <summary>Draws values over time as an SVG. Pure.</summary>
internal static class LineChart
{
    private const int Left = 56;
    private const int Top = 64;
    private const int Width = 880;
    private const int Height = 240;
    private const int Bottom = 40;
    private const int Legend = 130;

    /// <param name="title">What it shows, with the unit.</param>
    /// <param name="lines">What to draw; each has its colour.</param>
    /// <param name="marks">What happened when.</param>
    /// <param name="limit">The top of the scale, where there is one.</param>
    public static string Draw(
        string title,
        IReadOnlyList<ChartLine> lines,
        IReadOnlyList<(double Seconds, string What)> marks,
        double? limit = null)
    {
        var svg = new Svg(Left + Width + 24, Top + Height + Bottom, title);
        var all = lines.SelectMany(line => line.Points).DefaultIfEmpty().ToList();
        var ticks = Svg.Ticks(limit ?? all.Max(point => point.Value));
        var last = Math.Max(1, all.Max(point => point.Seconds));
        foreach (var tick in ticks)
        {
            svg.Line($"<line x1=\"{Left}\" x2=\"{Left + Width}\" y1=\"{Y(tick):0.#}\" y2=\"{Y(tick):0.#}\"");
            svg.Line($"  stroke=\"{Svg.Faint}\"/>");
            svg.Line($"<text x=\"{Left - 8}\" y=\"{Y(tick) + 4:0.#}\" text-anchor=\"end\">{tick:0.##}</text>");
        }
        foreach (var tick in Svg.Ticks(last).Where(tick => tick <= last))
            svg.Line($"<text x=\"{X(tick):0.#}\" y=\"{Top + Height + 20}\" text-anchor=\"middle\">{tick:0.#} s</text>");
        foreach (var (seconds, what) in marks)
        {
            svg.Line($"<line x1=\"{X(seconds):0.#}\" x2=\"{X(seconds):0.#}\" y1=\"{Top - 8}\" y2=\"{Top + Height}\"");
            svg.Line($"  stroke=\"{Svg.Ink}\" stroke-dasharray=\"3 3\"/>");
            svg.Line($"<text x=\"{X(seconds) + 4:0.#}\" y=\"{Top - 2}\" font-size=\"11\">{Svg.Escape(what)}</text>");
        }
        for (var number = 0; number < lines.Count; number++)
        {
            var points = string.Join(' ', lines[number].Points.Select(point =>
                FormattableString.Invariant($"{X(point.Seconds):0.#},{Y(point.Value):0.#}")));
            var (color, x) = (Svg.Color(number), Left + (number * Legend));
            svg.Line($"<polyline points=\"{points}\" fill=\"none\" stroke=\"{color}\" stroke-width=\"2\"/>");
            svg.Line($"<rect x=\"{x}\" y=\"36\" width=\"14\" height=\"4\" fill=\"{color}\"/>");
            svg.Line($"<text x=\"{x + 20}\" y=\"42\">{Svg.Escape(lines[number].Name)}</text>");
        }
        return svg.End();

        double X(double seconds) => Left + (seconds / last * Width);

        double Y(double value) => Top + Height - (Math.Min(value, ticks[^1]) / ticks[^1] * Height);
    }
}
