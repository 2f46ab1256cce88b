using System.Text.RegularExpressions;
using Divvy.Packages.Tests.Pages;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Deployments;

public sealed class AlertTests
{
    [InstalledFact("promtool")]
    public Task Rules_AreSilentInHealth_AndFireInTrouble() =>
        ChildProcess.RunAsync("promtool", ["test", "rules", PackageFeed.Repository("deploy/prometheus/alerts.test.yml")]);

    [Fact]
    public void EveryAlert_HasARunbookLine_ThatLeadsToAHeading()
    {
        foreach (var alert in Page.Text("deploy/prometheus/alerts.yml").Split("- alert: ")[1..])
        {
            var link = Regex.Match(alert, @"runbook: .+ (docs/\S+)#([\w-]+)");
            link.Success.ShouldBeTrue(alert);
            Page.Text(link.Groups[1].Value).ShouldContain($"# {link.Groups[2].Value.Replace('-', ' ')}\n");
        }
    }
}
