using Divvy.Lab.Experiments;
using Divvy.Lab.HotPartition.Reports;

namespace Divvy.Lab.Tests.HotPartition.Reports;

public sealed class HotReportTests
{
    [Fact]
    public void Write_AMissedBar_ShowsInEachFormWithItsNumbers()
    {
        var scenario = new ScenarioReport("celebrity: one <key>");
        scenario.Add(Bar.AtLeast("part of the busiest shard", 40, 70, "%"));
        scenario.Fact("shard 3 & others");
        var report = new HotReport([scenario], "100 requests a second", null);

        var markdown = report.Pages([new("load", "Load", "<svg/>")]).Markdown();
        markdown.ShouldContain("# Hot partitions: FAIL");
        markdown.ShouldContain("| part of the busiest shard | 40 % | at least 70 % | FAIL |");
        markdown.ShouldContain("![Load](load.svg)");

        var html = report.Pages([new("load", "Load", "<svg/>")]).Html();
        html.ShouldContain("one &lt;key&gt;: <span class=\"fail\">FAIL</span>");
        html.ShouldContain("<figure><svg/></figure>");
        html.ShouldContain("shard 3 &amp; others");
    }
}
