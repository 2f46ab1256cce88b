using System.Xml.Linq;
using Divvy.Lab.Pictures;

namespace Divvy.Lab.Tests.Pictures;

public sealed class ChartTests
{
    private static readonly XNamespace svg = "http://www.w3.org/2000/svg";

    [Theory]
    [InlineData(0, new double[] { 0, 1 })]
    [InlineData(100, new double[] { 0, 25, 50, 75, 100 })]
    [InlineData(107, new double[] { 0, 50, 100, 150 })]
    [InlineData(3, new double[] { 0, 1, 2, 3 })]
    public void Ticks_HighestValue_AreRoundAndReachIt(double highest, double[] expected) =>
        Svg.Ticks(highest).ShouldBe(expected);

    [Fact]
    public void LineChart_TwoPoints_ConnectsThemToScale()
    {
        var picture = XDocument.Parse(LineChart.Draw(
            "load <1>", [new ChartLine("shard & co", [(0, 0), (10, 100)])], [(5, "now")]));
        var points = picture.Descendants(svg + "polyline").Single().Attribute("points")!.Value;
        points.ShouldBe("56,304 936,64");
        picture.Descendants(svg + "text").Select(text => text.Value).ShouldContain("shard & co");
        picture.Descendants(svg + "title").Single().Value.ShouldBe("load <1>");
    }

    [Fact]
    public void LineChart_Nothing_IsStillAPicture() => XDocument.Parse(LineChart.Draw("nothing", [], [])).ShouldNotBeNull();

    [Fact]
    public void BarChart_TwoBars_AreAsLongAsTheirValues()
    {
        var picture = XDocument.Parse(BarChart.Draw("latency", "ms", [("slow", 500, 0), ("fast", 250, 1)]));
        picture.Descendants(svg + "rect").Skip(1).Select(bar => bar.Attribute("width")!.Value).ShouldBe(["560", "280"]);
    }
}
