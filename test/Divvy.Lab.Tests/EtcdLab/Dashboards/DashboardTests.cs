using System.Xml.Linq;
using Divvy.Lab.EtcdLab.Clusters;
using Divvy.Lab.EtcdLab.Dashboards;
using Divvy.TestKit.Http;
using Microsoft.AspNetCore.Http;

namespace Divvy.Lab.Tests.EtcdLab.Dashboards;

public sealed class DashboardTests
{
    [Theory]
    [InlineData("etcd", "e3f3beda-14fe-47ad-a431-c8227c997a53", 19)]
    [InlineData("puts", "ac2a8573-2a57-4b18-a9fd-d007b565f5e6", 16)]
    [InlineData("ranges", "ad0da30b-2128-4455-8cef-31424b06b7b9", 7)]
    [InlineData("peers", "f3c3b742-47e8-4bda-8631-a1d540d0f130", 8)]
    [InlineData("compaction", "eb5c5196-8de5-4435-9a7d-d2bb4da869f4", 9)]
    [InlineData("defrag", "bb7bc45f-5370-401d-8212-3408c6936f5c", 5)]
    public void Load_Each_IsWhereTheGuideLinksAndHasRatesWhereItSaysSo(string name, string uid, int panels)
    {
        var dashboard = Dashboard.Load(name);

        (dashboard.Uid, dashboard.Panels.Count).ShouldBe((uid, panels));
        dashboard.Panels.Where(panel => panel.Title.EndsWith("/s")).ShouldAllBe(panel => panel.Queries[0].Expression.Contains("rate("));
        dashboard.Panels.Select(panel => string.Concat(panel.Queries.Select(query => query.Expression))).ShouldBeUnique();
    }

    [Theory]
    [InlineData("0", false)]
    [InlineData("NaN", true)]
    [InlineData("+Inf", true)]
    public async Task Read_OneQueryWithoutANumber_LacksData(string value, bool lacks)
    {
        await using var prometheus = await FakeServer.StartAsync(context => context.Response.WriteAsync(
            """{"data":{"result":[{"metric":{"instance":"a"},"values":[[102,"VALUE"]]}]}}""".Replace("VALUE", context.Request.Query["query"])));
        using var http = new LabHttp();
        var reader = new PanelReader(http, prometheus.Address, DateTimeOffset.FromUnixTimeSeconds(100), DateTimeOffset.FromUnixTimeSeconds(110));

        var chart = await reader.ReadAsync(new Panel("", "", [new("7", "at {{instance}}{{absent}}"), new(value, "")]), default);

        (chart.LacksData, chart.Lines[0].Name, chart.Lines[0].Points.Single()).ShouldBe((lacks, "at a", (2, 7)));
    }

    [Fact]
    public void Draw_AGapAndAnEmptyPanel_ShowAsSuch()
    {
        PanelChart[] panels = [new("<p99>", "ms", [new("a & b", [(0, 0), (1, 1000), (10, 500)])]), new("none", "s", [], LacksData: true)];

        var parts = XDocument.Parse(new DashboardPicture(10, [0]).Draw("Puts", panels)).Descendants().ToList();

        parts.Attributes("d").Select(path => path.Value).ShouldContain("M64,144h2L98,34M404,89h2");
        new[] { "<p99>", "a & b", "250 ms", "1 s", "none: NO DATA" }.ShouldBeSubsetOf(parts.Select(part => part.Value));
    }
}
