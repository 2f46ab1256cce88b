using System.Globalization;
using System.Text;

namespace Divvy.Lab.Pictures;

/// <summary>Writes an SVG, with what the pictures of the report have in common: size, fonts, colours, round numbers on
/// axes.</summary>
internal sealed class Svg
{
    public const string Ink = "#333333";
    public const string Faint = "#dddddd";

    /// <summary>Told apart by eyes of all kinds (Okabe and Ito).</summary>
    private static readonly string[] colors = ["#0072b2", "#e69f00", "#009e73", "#d55e00", "#cc79a7", "#56b4e9"];

    private readonly StringBuilder text = new();

    public Svg(int width, int height, string title)
    {
        Line($"<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" width=\"{width}\"");
        Line($"  role=\"img\" font-family=\"system-ui, sans-serif\" font-size=\"12\" fill=\"{Ink}\">");
        Line($"<title>{Escape(title)}</title>");
        Line($"<rect width=\"{width}\" height=\"{height}\" fill=\"white\"/>");
        Line($"<text x=\"16\" y=\"24\" font-size=\"15\" font-weight=\"600\">{Escape(title)}</text>");
    }

    public static string Color(int number) => colors[number % colors.Length];

    /// <summary>Round numbers from 0 to the first that is not below the highest value.</summary>
    public static IReadOnlyList<double> Ticks(double highest)
    {
        if (highest <= 0)
            return [0, 1];
        var rough = highest / 4;
        var power = Math.Pow(10, Math.Floor(Math.Log10(rough)));
        var step = new[] { 1, 2, 2.5, 5, 10 }.First(factor => factor * power >= rough * 0.999) * power;
        return [.. Enumerable.Range(0, (int)Math.Ceiling(highest / step * 0.999) + 1).Select(number => number * step)];
    }

    public void Line(FormattableString line) =>
        text.Append(line.ToString(CultureInfo.InvariantCulture)).Append('\n');

    public static string Escape(string text) => text.Replace("&", "&amp;", StringComparison.Ordinal)
        .Replace("<", "&lt;", StringComparison.Ordinal).Replace("\"", "&quot;", StringComparison.Ordinal);

    public string End() => text.Append("</svg>\n").ToString();
}
